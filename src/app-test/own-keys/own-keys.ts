/** Gives each run on the user's lock service the same keys, and deletes them when the test ends. */
import { amount, listOf } from '../../base/domain/amount.ts';
import { urlWithoutPassword } from '../../base/domain/full-url.ts';
import type { Environment } from '../../base/domain/env.ts';
import { ignoreExpected, systemReason } from '../../base/domain/errors.ts';
import { displayTarget, type Target } from '../../base/domain/target.ts';
import { maskName } from '../../chaos/proxy/mask.ts';
import {
  deleteListedKeys,
  keyListFile,
  leftKeyLists,
  removeKeyList,
  writeKeyList,
} from '../../chaos/recovery/key-list.ts';
import type { Undoing } from '../../chaos/recovery/undoing.ts';
import { Inconclusive } from '../../chaos/services/inconclusive.ts';
import type { KeyAccess, KeyUse } from '../../chaos/protocol/key-access.ts';
import type { RestoreData } from '../../chaos/services/server-data.ts';
import { ComparedKeys } from './compared-keys.ts';
import { KeyLedger, type WriteOutcome } from './key-ledger.ts';
import { KeyRestorer } from './key-restorer.ts';

/** After `kill -9`, a key that changed within this time stays. */
const listDelayMs = 20;

export interface OwnKeysRequest {
  readonly target: Target;
  readonly env: Environment;
  readonly runId: string;
  /** Without it, the keys are only listed, so that a later test can delete them. */
  readonly hasConsent: boolean;
  /** The program can reach a server whose data is not restored. */
  readonly usesOtherServers: boolean;
  readonly hasServerFaults: boolean;
  readonly onNote?: ((text: string, topic?: string) => void) | undefined;
}

export class OwnKeys {
  /** One for each independent server. */
  readonly servers: readonly KeyRestorer[];
  /** Undefined if the keys are not restored, or if `serial` does not cover the system. */
  readonly compared: ComparedKeys | undefined;
  readonly #request: OwnKeysRequest;
  readonly #file: string;
  /** The keys that have been written since the last restore. */
  readonly #written = new Set<string>();
  #listTimer: NodeJS.Timeout | undefined;
  #hasEnded = false;

  private constructor(servers: readonly KeyAccess[], request: OwnKeysRequest) {
    this.#request = request;
    this.#file = keyListFile(request.env, request.runId);
    this.servers = servers.map((access) => {
      const ledger = new KeyLedger(access, request.hasServerFaults);
      const canEscape = (): boolean =>
        request.usesOtherServers || ledger.writtenForeignKeys.size > 0;
      return new KeyRestorer(ledger, canEscape);
    });
    const isCompared = request.hasConsent && servers[0]?.readTable !== undefined;
    this.compared = isCompared ? new ComparedKeys(this) : undefined;
  }

  /** @param servers their connection must outlast `undoing`'s later entries */
  static async open(
    servers: readonly KeyAccess[],
    request: OwnKeysRequest,
    undoing: Undoing,
  ): Promise<OwnKeys> {
    const keys = new OwnKeys(servers, request);
    const what = `the keys of the test on ${displayTarget(request.target)}`;
    const target = urlWithoutPassword(request.target);
    if (!request.hasConsent) {
      undoing.push(what, () => keys.#end());
      return keys;
    }
    for (const file of leftKeyLists(request.env, target)) await deleteListedKeys(file, servers);
    const entry = { type: 'delete-test-keys', target, file: keys.#file } as const;
    await undoing.announceDurably(what, entry, () => keys.#end());
    return keys;
  }

  /** As `KeyLedger.beginWrite`. @param server its place among the independent servers */
  async beginWrite(
    server: number,
    useOf: (access: KeyAccess) => KeyUse,
    isBlocking?: boolean,
  ): Promise<(outcome: WriteOutcome) => Promise<void>> {
    const ledger = this.#hasEnded ? undefined : this.servers[server]?.ledger;
    if (ledger === undefined) return () => Promise.resolve();
    const use = useOf(ledger.access);
    const end = await ledger.beginWrite(use, isBlocking);
    return async (outcome) => {
      await end(outcome);
      for (const key of use.written) this.#written.add(key);
      this.#listSoon();
    };
  }

  /** Whether the test has created the key, on every server that has it. */
  async includes(key: string): Promise<boolean> {
    // A server that a fault has stopped shows no entry to the lock store either.
    const reads = this.servers.map(({ ledger }) => ledger.whoseIs(key).catch(ignoreExpected));
    const owners = await Promise.all(reads);
    return owners.includes('own') && !owners.includes('foreign');
  }

  /** For a change that fencepost itself makes to a key, on every server. */
  async whileChanging(key: string, change: () => Promise<void>): Promise<void> {
    const use = (): KeyUse => ({ written: [], affected: [key] });
    const ends = await Promise.all(this.servers.map((_, index) => this.beginWrite(index, use)));
    await change().finally(() => Promise.all(ends.map((end) => end({ mayHaveWritten: true }))));
  }

  /** Deletes the keys of the test. */
  async erase(): Promise<void> {
    await this.#restore([]);
  }

  /** @returns undefined if a key cannot be copied */
  async snapshot(): Promise<RestoreData | undefined> {
    const servers = this.#request.hasConsent ? this.servers : [];
    const saved = await Promise.all(servers.map((server) => server.snapshot()));
    return saved.includes(undefined) ? undefined : () => this.#restore(saved);
  }

  /** Call it after `setup`, which may have reset such a key itself. @throws {Inconclusive} */
  requireRestored(): void {
    const lost = this.#namesOf(({ lostKeys }) => lostKeys.filter((key) => !this.#written.has(key)));
    if (lost === '') return;
    throw new Inconclusive(
      'state-not-reset',
      `cannot restore ${lost} on your lock service any more, because another client has changed it, or it has become too large`,
      'Stop that client, or give the program keys that no other client uses.',
    );
  }

  async #restore(saved: readonly Parameters<KeyRestorer['restore']>[0][]): Promise<boolean> {
    const { hasConsent } = this.#request;
    const results = await Promise.all(
      this.servers.map((server, index) =>
        hasConsent
          ? server.restore(saved[index])
          : server.ledger.withCurrentKeys([], () => Promise.resolve(true)),
      ),
    );
    this.#written.clear();
    this.#noteLeftKeys();
    this.#listSoon();
    return !results.includes(false);
  }

  #noteLeftKeys(): void {
    const { hasConsent, onNote } = this.#request;
    const note = (keysOf: (server: KeyRestorer) => Iterable<string>, reason: string): void => {
      const names = this.#namesOf(keysOf);
      if (names !== '') onNote?.(`not restored on your lock service: ${names}. ${reason}`, reason);
    };
    if (!hasConsent) {
      const remedy =
        'To let fencepost delete the keys that its tests have created, add --allow-writes lock.';
      note(({ deletable }) => deletable.map(([key]) => key), remedy);
      return;
    }
    note(
      ({ ledger }) => ledger.writtenForeignKeys,
      'The test has written these keys, but they existed before, or another client wrote them too.',
    );
    note(
      ({ keptCounters }) => keptCounters,
      'These may count fencing tokens, which must not go back, because the program also writes data that is not restored. If they do not, reset them in "setup".',
    );
  }

  #namesOf(keysOf: (server: KeyRestorer) => Iterable<string>): string {
    return listOf(
      this.servers.flatMap((server) =>
        [...keysOf(server)].map((key) => maskName(server.ledger.access.nameOf(key))),
      ),
    );
  }

  #listSoon(): void {
    if (this.#hasEnded) return;
    this.#listTimer ??= setTimeout(() => {
      this.#listTimer = undefined;
      this.#list();
    }, listDelayMs);
  }

  #list(): void {
    const { target, hasConsent, onNote } = this.#request;
    const servers = this.servers.map(({ deletable }) => [...deletable]);
    const isLeft = this.#hasEnded && !hasConsent;
    try {
      writeKeyList(this.#file, { target: urlWithoutPassword(target), isLeft, servers });
    } catch (error) {
      const count = amount(servers.flat().length, 'key');
      const text = `cannot list ${count} in ${this.#file}: ${systemReason(error)}. If the test is killed, they stay.`;
      onNote?.(text, this.#file);
    }
  }

  async #end(): Promise<void> {
    this.#hasEnded = true;
    clearTimeout(this.#listTimer);
    try {
      await this.erase();
    } finally {
      this.#list();
    }
    // A node stays while it has the child of another client.
    if (this.#request.hasConsent) removeKeyList(this.#file);
  }
}
