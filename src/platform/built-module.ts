/** Programs and threads of our own run as they were built, also when a test runs us from the source. */

/**
 * Where the built module `name` is, which stands beside its caller.
 * @param callerUrl `import.meta.url` of the caller
 */
export function builtModule(name: string, callerUrl: string): URL {
  return new URL(name, callerUrl.replace(/\/src\/([^/]+)\/[^/]*$/, '/dist/$1/'));
}
