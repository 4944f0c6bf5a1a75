import { readFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { describe, expect, it, onTestFinished } from 'vitest';
import { listenOnLoopback } from '../../../src/chaos/proxy/listen.ts';
import { expectExit, mailer, trialBefore } from '../../helpers/app-harness.ts';

describe('invariants', () => {
  it('uses a real HTTP server for requests, setup and the check', async () => {
    let mails = 0;
    const server = await listenOnLoopback(
      createServer(({ url = '' }, response) => {
        if (url === '/api/reset') mails = 0;
        if (url.startsWith('/api/send')) mails += 1;
        response.writeHead(url === '/api/check' && mails !== 1 ? 500 : 200).end();
      }),
    );
    onTestFinished(() => server.close());
    const spec = mailer('flag', {
      dependencies: { mail: { type: 'http', url: `http://127.0.0.1:${server.endpoint.port}/api` } },
      setup: [
        {
          command: [
            process.execPath,
            '-e',
            'http.get(process.env.MAIL_URL + "/reset", (reply) => reply.resume())',
          ],
        },
      ],
      invariants: [{ http: { name: 'one-mail', url: '${mail.url}/check' } }],
    });
    const report = await expectExit(1, spec, '--allow-writes', 'mail', '--fail-fast');
    expect(report.findings).toMatchObject([{ kind: 'http', trial: trialBefore(report, 'POST') }]);
  });

  it('saves the output of a step that fails', async () => {
    const prepare = [{ command: 'echo "TLS: $PGSSLMODE"; echo SSL is not enabled; exit 4' }];
    const { problems } = await expectExit(3, mailer('', { prepare }));
    const [log = ''] = /\S+failed-step\.log/.exec(problems[0]?.message ?? '') ?? [];
    expect(readFileSync(log, 'utf8')).toBe('TLS: \nSSL is not enabled\n');
    expect(problems[0]?.hint).toContain('PGSSLMODE');
  });

  it.each([
    ['setup-failed', '', { setup: [{ command: 'exit 4' }] }],
    ['program-crashed', '', { app: { command: ['no-such-program'] } }],
    ['baseline-violation', 'timestamp', {}],
    ['baseline-violation', '', { invariants: [{ command: { name: 'check', run: ['false'] } }] }],
    [
      'invariant-unchecked',
      '',
      { invariants: [{ command: { name: 'check', run: ['no-such-program'] } }] },
    ],
    [
      'invariant-unchecked',
      '',
      { invariants: [{ command: { name: 'check', run: 'true && no-such-program' } }] },
    ],
    ['invariant-unchecked', 'concurrent no-mail', {}],
    [
      'no-work',
      'no-mail',
      {
        env: { MAIL_URL: '' },
        dependencies: {},
        invariants: [{ command: { name: 'check', run: ['true'] } }],
      },
    ],
    ['undecodable-traffic', '', { env: { LOCK_URL: '${mail.url}' } }],
  ])('reports %s for "%s" with %j', async (code, variants, changes) => {
    expect((await expectExit(3, mailer(variants, changes))).codes).toEqual([code]);
  });
});
