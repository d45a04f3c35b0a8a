import type { Route } from '../endpoints/common/route.ts';
import { routes } from '../endpoints/routes.ts';

export interface Match {
  readonly route: Route;
  readonly pathParameters: Readonly<Record<string, string>>;
}

const COMPILED = routes.map((route) => ({ route, segments: segmentsOf(route.path) }));

/** Finds the endpoint of a request; undefined when there is none. */
export function matchRoute(method: string, path: string): Match | undefined {
  const segments = segmentsOf(path).map(decode);
  for (const candidate of COMPILED) {
    if (candidate.route.method !== method || candidate.segments.length !== segments.length) continue;
    const pathParameters = matchSegments(candidate.segments, segments);
    if (pathParameters) return { route: candidate.route, pathParameters };
  }
  return undefined;
}

/** Puts path parameters into a path such as `/vms/{vmid}`. */
export function fillIn(path: string, parameters: Readonly<Record<string, string>>): string {
  return path.replaceAll(/\{(\w+)\}/g, (whole, name: string) => parameters[name] ?? whole);
}

function segmentsOf(path: string): string[] {
  return path.split('/').filter((segment) => segment !== '');
}

function matchSegments(
  pattern: readonly string[],
  segments: readonly string[],
): Record<string, string> | undefined {
  const parameters: Record<string, string> = {};
  for (const [index, expected] of pattern.entries()) {
    const segment = segments[index] ?? '';
    if (expected.startsWith('{')) parameters[expected.slice(1, -1)] = segment;
    else if (expected !== segment) return undefined;
  }
  return parameters;
}

function decode(segment: string): string {
  try {
    return decodeURIComponent(segment);
  } catch {
    return segment;
  }
}
