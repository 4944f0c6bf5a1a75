/** Collects the runs without concurrency, and encodes them and the trials alike. */
import { randomBytes } from 'node:crypto';
import { lockChannel } from '../../chaos/model/app-report.ts';
import { writeRunFile } from '../../chaos/store/run-folder.ts';
import { toJsonText } from '../../base/platform/terminal/json.ts';
import { isRead } from '../testbed/read-server.ts';
import { runPath, type Testbed } from '../testbed/testbed.ts';
import { CellEncoder } from '../record/cells.ts';
import {
  withoutGuesses,
  type BaselineRecord,
  type SerialRun,
  type TableChange,
} from '../record/result.ts';
import { Reference } from '../verdict/reference.ts';
import { notIgnored, type TableName } from '../verdict/tables.ts';
import { changesOf, commonRows, type DataState } from './data-state.ts';
import { withoutOutput } from '../../base/domain/quoted-output.ts';

export type ObservedRun = Omit<SerialRun, 'changes'> & { readonly state: DataState | undefined };

export type RunData = Pick<ObservedRun, 'state' | 'fromEpochMs' | 'toEpochMs'>;

/** The serial runs so far. A later one leads to a new basis, because it may begin with other rows. */
export interface Basis {
  readonly reference: Reference;
  /** Where its record is saved, relative to the run folder. */
  readonly file: string;
  changesOf(state: DataState, encoder: CellEncoder): readonly TableChange[];
}

function encoded(
  { state, ...run }: ObservedRun,
  changesIn: (state: DataState) => readonly TableChange[],
): SerialRun {
  return { ...run, changes: state && changesIn(state), expired: state?.expired };
}

export class SerialRuns {
  readonly #key = randomBytes(16);
  readonly encoder = new CellEncoder(this.#key);
  readonly #testbed: Testbed;
  readonly #runs: ObservedRun[] = [];
  #settings: Omit<BaselineRecord, 'runs' | 'compared'>;
  #basis: Basis | undefined;
  #saved = 0;

  constructor(testbed: Testbed, settings: Omit<BaselineRecord, 'runs' | 'compared'>) {
    this.#testbed = testbed;
    this.#settings = settings;
  }

  add(...runs: readonly ObservedRun[]): void {
    this.#runs.push(...runs);
    this.#basis = undefined;
  }

  /** A difference in these tables, columns or keys is no violation. @param reason their list in `SerialRule` */
  leaveOut(
    names: readonly string[],
    reason: 'declared' | 'incidental' | 'tokens' | 'provenTokens' = 'declared',
  ): void {
    const serial = this.#settings.serial.map((rule) => {
      const added = names.filter((name) => !rule.ignore.includes(name));
      if (added.length === 0) return rule;
      this.#basis = undefined;
      return {
        ...rule,
        ignore: [...rule.ignore, ...added],
        [reason]: added.concat(rule[reason] ?? []),
      };
    });
    this.#settings = { ...this.#settings, serial };
  }

  /** Whether a trial can differ from the serial runs in this column or key, and still pass. */
  excuses(table: TableName, column?: string): boolean {
    return this.#settings.serial.every(
      (rule) => !notIgnored(withoutGuesses(rule).ignore)(table, column),
    );
  }

  /** These are no longer guesses, so a trial that differs only in them passes. */
  acceptTokens(names: readonly string[]): void {
    const isOther = (name: string): boolean => !names.includes(name);
    const serial = this.#settings.serial.map((rule) => ({
      ...rule,
      ignore: rule.ignore.filter((name) => isOther(name) || !rule.tokens?.includes(name)),
      tokens: (rule.tokens ?? []).filter(isOther),
    }));
    this.#settings = { ...this.#settings, serial };
    this.leaveOut(names, 'provenTokens');
  }

  /** For one trial, so that the texts of its values are not kept beyond it. */
  newEncoder(): CellEncoder {
    return new CellEncoder(this.#key);
  }

  get basis(): Basis {
    return (this.#basis ??= this.#save());
  }

  /** Whether these runs would show that more values vary. They are not added. */
  wouldVaryMore(runs: readonly ObservedRun[]): boolean {
    const { basis, encoder } = this;
    const { baseline, variation } = basis.reference;
    const further = runs.map((run) => encoded(run, (state) => basis.changesOf(state, encoder)));
    const extended = new Reference({ ...baseline, runs: [...baseline.runs, ...further] });
    return extended.variation.size > variation.size;
  }

  #save(): Basis {
    const initial = commonRows(
      this.#runs.flatMap(({ order, state }) => (order === '' && state ? [state] : [])),
    );
    const all = this.#runs.map((run) =>
      encoded(run, (state) => changesOf(state, initial, this.encoder)),
    );
    const runs = all.filter(({ afterExpiryOf }) => afterExpiryOf === undefined);
    const spacedRuns = all.filter(({ afterExpiryOf }) => afterExpiryOf !== undefined);
    const baseline = { ...this.#settings, compared: this.#compared(), runs, spacedRuns };
    const file = runPath(this.#testbed, `baselines/serial-${(this.#saved += 1)}.json`);
    const saved = {
      schemaVersion: 1,
      ...withoutOutput(this.#testbed.secrets.hideInNames(baseline)),
    };
    writeRunFile(this.#testbed.folder, file, `${toJsonText(saved)}\n`);
    const { live, comparedKeys } = this.#testbed;
    const isUnread = (channel: string): boolean => live && !comparedKeys && channel === lockChannel;
    return {
      reference: new Reference(baseline),
      file,
      // Temporary lock servers can stand in for the user's, whose data no serial run has read.
      changesOf: (state, encoder) =>
        changesOf(state, initial, encoder).filter(({ channel }) => !isUnread(channel)),
    };
  }

  #compared(): BaselineRecord['compared'] {
    const { services, file } = this.#testbed;
    const tables = this.#runs.flatMap(({ state }) => [...(state?.values() ?? [])]);
    const entries = [...services].flatMap(([channel, service]) => {
      const hasData = isRead(this.#testbed, channel, service) && service.data?.read !== undefined;
      if (!hasData && !['http', 'smtp'].includes(file.dependencies[channel]?.type ?? '')) return [];
      const names = new Set(
        tables.flatMap((table) => (table.channel === channel ? table.name : [])),
      );
      return [[channel, service.sql === undefined ? 'all' : [...names]] as const];
    });
    return Object.fromEntries(entries);
  }
}
