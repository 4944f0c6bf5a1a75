/**
 * The default worker process: the worker protocol on stdin and stdout, one lock client and one
 * resource connection. When stdin closes, it exits immediately without releasing anything, so that
 * a dead runner leaves no workers.
 */
import { errorMessage, FencepostError, UsageError } from '../../base/domain/errors.ts';
import { LineSplitter } from '../../base/domain/line-splitter.ts';
import { seededRandom } from '../../base/domain/random.ts';
import {
  mutationRoles,
  type LockProtocol,
  type MutationRole,
} from '../../chaos/protocol/protocol.ts';
import { ResourceClient } from '../../chaos/services/resource/resource-client.ts';
import {
  businessActions,
  controllerMessage,
  encodeMessage,
  parkPoints,
  workerProtocolVersion,
  type ControllerMessage,
  type InitMessage,
  type WorkerMessage,
} from '../../scenario-run/workers/worker-protocol.ts';
import { withDrawnFence } from '../../scenario-run/workers/drawn-fence.ts';
import { openFirstConnection } from '../../scenario-run/workers/first-connection.ts';
import { workerMutationOf } from '../../scenario-run/workers/worker-mutations.ts';
import { setWallClock } from '../../scenario-run/workers/worker-clock.ts';
import { ConnectionQueue } from '../../scenario-run/workers/worker-queue.ts';
import { blockEventLoop } from '../../scenario-run/workers/worker-starve.ts';
import { WorkerSession } from '../../scenario-run/workers/worker-session.ts';
import { parseTarget, openProtocol } from '../../systems/registry.ts';

let session: WorkerSession | undefined;
const connections = new ConnectionQueue();

// Pipe writes are synchronous on POSIX, so a message is sent before the next request.
function emit(message: WorkerMessage): void {
  process.stdout.write(encodeMessage(message));
}

function leave(reason: string, code: number): void {
  emit({ type: 'bye', reason });
  process.exit(code);
}

async function start(init: InitMessage): Promise<void> {
  const target = parseTarget(init.service);
  const protocol = await openProtocol(init.protocol, target.kind);
  const client = await openFirstConnection(protocol, {
    target,
    requestTimeoutMs: init.requestTimeoutMs,
    clientName: init.clientName,
    mutation: mutationOf(init.mutation, protocol),
    betweenRequests: () => session?.betweenRequests() ?? Promise.resolve(),
    random: seededRandom(init.seed, init.workerId, 'poll'),
  });
  const resource = new ResourceClient(init.resource, init.requestTimeoutMs);
  const fenced = init.fence === undefined ? client : withDrawnFence(client, resource);
  session = new WorkerSession(init, connections.guard(fenced), resource, emit);
  emit({
    type: 'ready',
    version: workerProtocolVersion,
    workerId: init.workerId,
    pid: process.pid,
    honours: [
      ...parkPoints,
      ...businessActions,
      'renew',
      'confirm',
      'renew-timer',
      'renew-limit',
      'bypass',
      'mutation',
      'self-check',
      'starve',
      'clock-jump',
      'exhaust-pool',
      'drawn-fence',
      'other-lock',
      ...(protocol.fenced ? ['fence'] : []),
    ],
  });
  startHeartbeat(init.heartbeatEveryMs);
}

/** Returns the protocol mutation, or undefined if there is none or it applies to the worker. */
function mutationOf(name: string | null, protocol: LockProtocol): MutationRole | undefined {
  if (name === null || workerMutationOf(name) !== undefined) return undefined;
  const role = mutationRoles.find((known) => known === name);
  if (role !== undefined && protocol.mutations[role] === 'variant') return role;
  throw new UsageError(`protocol "${protocol.id}" has no variant "${name}"`, {
    code: 'no-variant',
  });
}

function startHeartbeat(everyMs: number): void {
  let seq = 0;
  setInterval(() => {
    const { user, system } = process.cpuUsage();
    const atNs = String(process.hrtime.bigint());
    emit({ type: 'heartbeat', seq, atNs, cpuUs: user + system, wallMs: Date.now() });
    seq += 1;
  }, everyMs);
}

async function handle(message: ControllerMessage): Promise<void> {
  switch (message.type) {
    case 'init':
      return start(message);
    case 'op':
      return session?.run(message);
    case 'go':
      session?.go(message.id);
      return;
    case 'starve':
      blockEventLoop(message);
      return;
    case 'set-clock':
      setWallClock(message.byMs);
      return;
    case 'exhaust-pool':
      if (message.exhausted) connections.exhaust();
      else connections.free();
      return;
    case 'ping':
      emit({ type: 'pong', nonce: message.nonce, atNs: String(process.hrtime.bigint()) });
      return;
  }
}

function receive(line: string): void {
  if (line.trim() === '') return;
  handle(controllerMessage.parse(JSON.parse(line))).catch(fail);
}

function fail(error: unknown): void {
  const text = errorMessage(error);
  const code = error instanceof FencepostError ? error.code : 'worker-bug';
  process.stderr.write(`${code}: ${text}\n`);
  leave(`${code}: ${text}`, 1);
}

const lines = new LineSplitter();
process.stdin.setEncoding('utf8');
process.stdin.on('data', (chunk: string) => {
  try {
    for (const line of lines.push(chunk)) receive(line);
  } catch (error) {
    fail(error);
  }
});
process.stdin.on('end', () => process.exit(0));
process.stdout.on('error', () => process.exit(0));
