/**
 * The location of a built program, such as `main/entry/worker-main.js`. Child processes and threads
 * always run from dist/, also when a test imports their parent from src/.
 */
export function builtModule(pathInDist: string): URL {
  return new URL(`../../../dist/${pathInDist}`, import.meta.url);
}
