/**
 * The host CPU features that each Proxmox VE CPU type requires, with their `/proc/cpuinfo` names
 * (docs/development/proxmox-api.md §6.6). Only features that differ between current processors are listed.
 */

const V2 = 'pni ssse3 sse4_1 sse4_2 popcnt';
const V3 = `${V2} aes avx avx2 bmi1 bmi2 f16c fma abm movbe xsave`;
const AVX512 = 'avx512f avx512bw avx512cd avx512dq avx512vl';
const NEWER_AVX512 =
  'avx512vbmi avx512_vbmi2 avx512_vnni avx512_bitalg avx512_vpopcntdq gfni vaes vpclmulqdq';

const TSX = 'hle rtm';
const WESTMERE = `${V2} cx16 aes pclmulqdq`;
const SANDY_BRIDGE = `${WESTMERE} avx xsave xsaveopt rdtscp`;
const HASWELL = `${SANDY_BRIDGE} f16c rdrand smep fsgsbase erms avx2 bmi1 bmi2 fma movbe abm pcid invpcid`;
const BROADWELL = `${HASWELL} adx rdseed smap 3dnowprefetch`;
const SKYLAKE_SERVER = `${BROADWELL} xsavec xgetbv1 clwb pdpe1gb pku ${AVX512}`;
const ICELAKE_SERVER = `${SKYLAKE_SERVER} ${NEWER_AVX512} la57 wbnoinvd`;
const SAPPHIRE_RAPIDS = `${ICELAKE_SERVER} ${TSX} avx_vnni avx512_bf16 avx512_fp16 amx_tile amx_int8 amx_bf16 serialize`;
const SIERRA_FOREST = `${BROADWELL} xsavec xgetbv1 clwb pdpe1gb gfni vaes vpclmulqdq avx_vnni sha_ni serialize wbnoinvd`;

const OPTERON_G4 = `${WESTMERE} avx xsave abm sse4a misalignsse fma4 xop`;
const EPYC = `${SANDY_BRIDGE} f16c rdrand smep fsgsbase avx2 bmi1 bmi2 fma movbe abm sse4a misalignsse adx rdseed smap sha_ni clflushopt xsavec`;
const EPYC_ROME = `${EPYC} clwb rdpid wbnoinvd`;
const EPYC_MILAN = `${EPYC_ROME} erms fsrm invpcid pcid pku`;
const EPYC_GENOA = `${EPYC_MILAN} ${AVX512} ${NEWER_AVX512} avx512_bf16 la57`;

/** The CPU types that every current processor supports. */
const BASELINE_TYPES =
  '486 athlon coreduo kvm32 kvm64 Opteron_G1 Opteron_G2 pentium pentium2 pentium3 qemu32 qemu64';

/** The required features by CPU type, without version and variant suffixes. */
const FEATURES: Readonly<Record<string, string>> = {
  ...Object.fromEntries(BASELINE_TYPES.split(' ').map((type) => [type, ''])),
  core2duo: 'pni ssse3 cx16',
  phenom: 'pni cx16 popcnt abm sse4a',
  'x86-64-v2': V2,
  'x86-64-v2-AES': `${V2} aes`,
  'x86-64-v3': V3,
  'x86-64-v4': `${V3} ${AVX512}`,
  Conroe: 'pni ssse3',
  Penryn: 'pni ssse3 cx16 sse4_1',
  Nehalem: `${V2} cx16`,
  Westmere: WESTMERE,
  SandyBridge: SANDY_BRIDGE,
  IvyBridge: `${SANDY_BRIDGE} f16c rdrand smep fsgsbase erms`,
  Haswell: HASWELL,
  Broadwell: BROADWELL,
  'Skylake-Client': `${BROADWELL} xsavec xgetbv1`,
  'Skylake-Server': SKYLAKE_SERVER,
  'Cascadelake-Server': `${SKYLAKE_SERVER} avx512_vnni`,
  Cooperlake: `${SKYLAKE_SERVER} ${TSX} avx512_vnni avx512_bf16`,
  KnightsMill: 'avx512f avx512cd avx512er avx512pf avx512_4vnniw avx512_4fmaps',
  // Proxmox VE treats this type as an alias of Icelake-Server.
  'Icelake-Client': ICELAKE_SERVER,
  'Icelake-Server': ICELAKE_SERVER,
  SapphireRapids: SAPPHIRE_RAPIDS,
  GraniteRapids: SAPPHIRE_RAPIDS,
  SierraForest: SIERRA_FOREST,
  ClearwaterForest: SIERRA_FOREST,
  Opteron_G3: 'pni cx16 popcnt abm sse4a misalignsse',
  Opteron_G4: OPTERON_G4,
  Opteron_G5: `${OPTERON_G4} f16c fma tbm`,
  EPYC,
  'EPYC-Rome': EPYC_ROME,
  'EPYC-Milan': EPYC_MILAN,
  'EPYC-Genoa': EPYC_GENOA,
  'EPYC-Turin': `${EPYC_GENOA} avx_vnni movdiri movdir64b avx512_vp2intersect`,
};

/** The features that only some versions and variants require. A type without a suffix means version 1. */
const VERSION_FEATURES: readonly (readonly [RegExp, string])[] = [
  [/^(?:Haswell|Broadwell)(?:-IBRS|-v[13])?$/, TSX],
  [/^(?:(?:Skylake|Cascadelake)-\w+(?:-IBRS|-v[12])?|Icelake-\w+(?:-v[17])?)$/, TSX],
  [/-IBRS$|^(?:Skylake-\w+|EPYC-Rome)-v[2-5]$/, 'ibrs'],
  [/^EPYC-(?:IBPB|v[2-5])$/, 'ibpb'],
  [/^EPYC-(?:v[3-5]|Rome(?:-v[1-3])?)$/, 'xsaves'],
];

/** Maps QEMU's flag names to `/proc/cpuinfo` names. `nested-virt` means `vmx` or `svm`, whichever the node has. */
const CPUINFO_NAMES: Readonly<Record<string, string>> = {
  'spec-ctrl': 'ibrs',
  'amd-ssbd': 'ssbd',
  'nested-virt': 'vmx svm',
  avx512bitalg: 'avx512_bitalg',
  avx512vbmi2: 'avx512_vbmi2',
  avx512vnni: 'avx512_vnni',
};

/**
 * Returns the features of a CPU type, or undefined for an unlisted type. Each QEMU release adds types.
 *
 * @param type A QEMU or Proxmox VE CPU type, such as `x86-64-v3` or `Skylake-Server-noTSX-IBRS`.
 * @param flags The features that the configuration adds or removes: `+aes`, `-pcid`.
 */
export function cpuTypeFeatures(
  type: string,
  flags: readonly string[] = [],
): ReadonlySet<string> | undefined {
  const family = type.replace(/(?:-(?:noTSX|IBRS|IBPB|v\d+))+$/, '');
  if (!Object.hasOwn(FEATURES, type) && !Object.hasOwn(FEATURES, family)) return undefined;
  const versionFeatures = VERSION_FEATURES.filter(([types]) => types.test(type)).map(([, names]) => names);
  const names = [FEATURES[type] ?? FEATURES[family], ...versionFeatures].join(' ');
  const features = new Set<string>(names.match(/\S+/g));
  for (const flag of flags) {
    const name = flag.slice(1);
    for (const feature of (CPUINFO_NAMES[name] ?? name.replaceAll(/[.-]/g, '_')).split(' ')) {
      if (flag.startsWith('-')) features.delete(feature);
      else features.add(feature);
    }
  }
  return features;
}
