// A preload module for a container's program on this host. It emulates the container's mounts and the
// Services that the program calls:
//
//   node --import 'file:///.../container-view.mjs?view={"mounts":{"/var/run/x":"/tmp/y"},"services":{"a.b.svc:80":8080}}' PROGRAM
//
// Kernel namespaces would work for any program, but most users may not create them. This module works only
// for Node programs, and only for the calls below. Other calls do not find the file or host.
import fs from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';
import net from 'node:net';

/** @type {{ mounts: Record<string, string>, services: Record<string, number> }} */
const view = JSON.parse(new URL(import.meta.url).searchParams.get('view') ?? '');

const READING = [
  'accessSync',
  'existsSync',
  'lstatSync',
  'openSync',
  'readdirSync',
  'readFileSync',
  'statSync',
];
const READING_LATER = ['access', 'open', 'readFile', 'stat'];

/** @param {unknown} path */
function onHost(path) {
  if (typeof path !== 'string') return path;
  const mount = Object.keys(view.mounts).find((place) => path === place || path.startsWith(`${place}/`));
  return mount === undefined ? path : `${view.mounts[mount]}${path.slice(mount.length)}`;
}

/**
 * @param {object} module
 * @param {readonly string[]} names
 */
function redirect(module, names) {
  for (const name of names) {
    const original = Reflect.get(module, name);
    Reflect.set(module, name, (/** @type {unknown} */ path, /** @type {unknown[]} */ ...rest) =>
      Reflect.apply(original, module, [onHost(path), ...rest]),
    );
  }
}

redirect(fs, READING);
redirect(fs, READING_LATER);
redirect(fs.promises, READING_LATER);

const connect = net.Socket.prototype.connect;
Reflect.set(
  net.Socket.prototype,
  'connect',
  /** @this {net.Socket} @param {unknown[]} args */
  function (...args) {
    // Node's internal callers pass the arguments as one array.
    const options = Array.isArray(args[0]) ? args[0][0] : args[0];
    const port = view.services[`${options?.host}:${options?.port}`];
    if (port !== undefined) Object.assign(options, { host: '127.0.0.1', port });
    return Reflect.apply(connect, this, args);
  },
);
syncBuiltinESMExports();
