/** The `http` invariant: its keys, and their problems. */
import type { z } from 'zod';
import type { FileProblem, Path } from '../../base/platform/files/yaml-source.ts';
import { jsonPath, type AppAction } from './actions.ts';
import { isSameAddress, fixedAddressOf } from './fixed-addresses.ts';
import { body, headers, status, text } from './shapes.ts';
import { actionOf } from './spellings.ts';

export const httpInvariantKeys = {
  request: text
    .optional()
    .describe('Such as "GET /invoices". fencepost starts a new instance of the service for it.'),
  url: text.optional().describe('Instead of "request": the URL of another server.'),
  headers,
  status,
  body: body.optional().describe('The required body: a text, or a value that is compared as JSON.'),
  json: jsonPath.optional().describe('A JSONPath to the part that must equal "body".'),
};
export type HttpInvariant = z.infer<z.ZodObject<typeof httpInvariantKeys>>;

export function requestActionOf({ request = '', headers: own }: HttpInvariant): AppAction {
  const { http = request, method = 'GET' } = actionOf(request);
  return { http, method, headers: own };
}

interface Service {
  readonly trigger?: unknown;
  readonly operations?: unknown;
  readonly port?: number | undefined;
}

export function* httpInvariantProblems(
  spec: HttpInvariant & { readonly when: readonly string[] },
  app: Service,
  path: Path,
): Iterable<FileProblem> {
  const at = (key: string, message: string, hint: string): FileProblem => {
    return { path: [...path, key], message, hint };
  };
  if (isOwnPort(spec.url, app)) {
    const hint = 'write "request: GET /path" in its place';
    yield at('url', 'this is app.port, but the instances have been stopped by then', hint);
  }
  if (spec.json !== undefined && spec.body === undefined)
    yield at('json', '"json" requires "body"', 'add the value that it must select');
  if (spec.request === undefined) return;
  if (!/^(?:GET\s+)?(?:\/|https?:\/\/(?:localhost|127\.0\.0\.1)[:/])\S*$/i.test(spec.request))
    yield at('request', 'this is no GET request to the service', 'write it as "GET /invoices"');
  if ((app.trigger ?? app.operations) === undefined) {
    const message =
      '"request" requires a service with a trigger, because any other program would do its work again';
    yield at('request', message, 'use a "command" or "sql" invariant');
  }
  if (spec.when.some((time) => time !== 'after'))
    yield at('when', '"request" is sent only after the instances have stopped', 'remove "when"');
}

function isOwnPort(url: string | undefined, { port }: Service): boolean {
  if (url === undefined || port === undefined || !URL.canParse(url)) return false;
  return isSameAddress(fixedAddressOf(new URL(url).origin).address, `localhost:${port}`);
}
