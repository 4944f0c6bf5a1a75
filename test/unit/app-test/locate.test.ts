/** From a thread dump or a comment to the application's own code. */
import { readFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { expect, it } from 'vitest';
import { commentFrame } from '../../../src/app-test/locate/comments.ts';
import { waitingThread } from '../../../src/app-test/locate/observers.ts';
import { ownFrames } from '../../../src/app-test/locate/own-frames.ts';
import { SourceTree } from '../../../src/app-test/locate/source-tree.ts';
import { parseDump, type ThreadStack } from '../../../src/app-test/locate/stacks.ts';

const pathOf = (name: string) => fileURLToPath(new URL(`../../../${name}`, import.meta.url));
const project = new SourceTree(pathOf('scenarios/apps/spring-orders'));
const python = readFileSync(pathOf('test/fixtures/stack-dumps/py-spy.txt'), 'utf8');
const jvm = `"scheduling-1" #31 prio=5 os_prio=0 runnable
   java.lang.Thread.State: RUNNABLE
\tat sun.nio.ch.Net.poll(java.base@17/Native Method)
\tat org.postgresql.core.PGStream.receiveChar(PGStream.java:465)
\tat org.springframework.jdbc.core.JdbcTemplate.update(JdbcTemplate.java:975)
\tat example.Orders.closeUnpaid(Orders.java:21)
\tat example.Orders$$SpringCGLIB$$0.closeUnpaid(<generated>)

"HikariPool-1 connection adder" #40 daemon prio=5 os_prio=0 runnable
\tat org.postgresql.core.PGStream.receiveChar(PGStream.java:465)
\tat org.postgresql.Driver.connect(Driver.java:297)
`;

it("keeps the application's frames of the Python thread that waits in the driver", () => {
  const thread = waitingThread(parseDump('python', 1, python), 'sql', []) as ThreadStack;
  expect(ownFrames(thread, project)).toEqual([
    { file: 'shop.py', line: 4, function: 'allocate' },
    { file: 'shop.py', line: 7, function: 'checkout' },
  ]);
});

it('finds the source file of a Java class, and ignores proxies and the thread of a pool', () => {
  const thread = waitingThread(parseDump('jvm', 1, jvm), 'sql', []) as ThreadStack;
  expect(ownFrames(thread, project)).toMatchObject([
    { file: 'src/main/java/example/Orders.java', line: 21, function: 'Orders.closeUnpaid' },
  ]);
});

it('chooses no thread unless exactly one can be waiting for the request', () => {
  const threads = [1, 2].flatMap((pid) => parseDump('jvm', pid, jvm));
  expect(waitingThread(threads, 'sql', [])).toBeTypeOf('string');
  expect(waitingThread(threads, 'http', [])).toBeTypeOf('string');
  expect(waitingThread(threads, 'sql', ['1/31'])).toMatchObject({ id: '2/31' });
});

it.each([
  ["SELECT 1 /*file='app%2Fcart.js%3A12'*/;", { file: 'app/cart.js', line: 12 }],
  ["/*action='pay',controller='orders'*/ SELECT 1", { function: 'orders.pay' }],
  ["SELECT 1 /*route='%%2Forders%%2F%%3Aid'*/", { function: '/orders/:id' }],
  ["SELECT 1 /*route='%2Freset%2Fa81f'*/", undefined],
  ["SELECT 1 /*controller='hunter2'*/", undefined],
  ["SELECT '/*file=''a.js''*/' FROM t", undefined],
])('reads the comment of %s', (sql, frame) => {
  expect(commentFrame(sql, project, (text) => text.replace('hunter2', '***'))).toEqual(frame);
});
