import fc from 'fast-check';

/**
 * Loaded by mocha (`--require`) to fix the seed, so that `npm test` is reproducible. `npm run soak --
 * --properties` tries other seeds.
 */
fc.configureGlobal({ seed: Number(process.env.PROPERTY_SEED ?? 1) });
