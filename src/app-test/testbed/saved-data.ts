/** Decides when the data that `prepare` left in the temporary servers is saved, and when it is reused. */
import { randomUUID } from 'node:crypto';
import { formatDuration } from '../../base/domain/duration.ts';
import type { Environment } from '../../base/domain/env.ts';
import { getOrInsert } from '../../base/domain/get-or-insert.ts';
import { stringToText } from '../../base/domain/text.ts';
import { DataStore, NotSaved, type DataEntry } from '../../chaos/lab/data-store.ts';
import { cacheFolder, stateFolder } from '../../chaos/lab/folders.ts';
import type { Lab } from '../../chaos/lab/lab.ts';
import type { AppFile } from '../file/read.ts';
import type { DataKeeper, ServersRequest, Preparation } from './servers.ts';
import { topologyOfConnection } from '../../chaos/services/services.ts';
import { keyOf, readSources, stampProject, type Stamps } from './prepare-key.ts';

export interface SavedDataOptions {
  readonly env: Environment;
  /** The application file and the run folder. They may be in the project, but are not part of it. */
  readonly ownPaths: readonly string[];
  readonly refresh?: boolean | undefined;
  /** Faster steps are not worth a hint, or a restart of the servers of a detection. */
  readonly minStepsMs?: number;
}

const slowStepsMs = 10_000;

/** One for each command. Without `prepareInputs`, its entries have private keys and end with it. */
export class SavedData implements DataKeeper {
  readonly reuseNotes: string[] = [];
  readonly speedHints: string[] = [];
  readonly #options: SavedDataOptions;
  readonly #store: DataStore;
  readonly #id = randomUUID();
  readonly #privateKeys = new Set<string>();
  /** By the number of steps. All servers of a test use one key, even if an input changes meanwhile. */
  readonly #testKeys = new Map<number, Promise<string>>();
  #hasRunSteps = false;

  constructor(options: SavedDataOptions) {
    this.#options = options;
    this.#store = new DataStore(options.env);
  }

  async prepare(preparation: Preparation): Promise<void> {
    const { request, labs, run } = preparation;
    const { file, target } = request;
    if (target !== undefined || Object.values(file.dependencies).some(({ url }) => url)) {
      if (file.inputFiles !== undefined)
        this.#hint('"prepareInputs" had no effect, because the steps can reach your own servers.');
      return run();
    }
    if (request.copied !== undefined || !labs.some((lab) => lab.hasPortableData)) return run();
    const key =
      request.isDetection === true
        ? this.#privateKey(readSources(file).digest)
        : await getOrInsert(this.#testKeys, file.prepare.length, () => this.#openTestKey(request));
    if (await this.#load(key, preparation)) return;
    const stepsMs = await this.#runAndSave(key, preparation);
    if (request.isDetection !== true && file.inputFiles === undefined && stepsMs > slowStepsMs)
      this.#hint(
        'To reuse the data of "prepare", list the files that it reads in "prepareInputs".',
      );
  }

  /** Leaves the data of a detection to the tests of its final file, if that has `prepareInputs`. @returns whether there is any */
  async handOver(finalRequest: () => ServersRequest): Promise<boolean> {
    if (![...this.#privateKeys].some((key) => this.#store.find(key))) return false;
    const request = finalRequest();
    if (request.file.inputFiles === undefined) return false;
    const sources = readSources(request.file);
    const ownKey = this.#privateKey(sources.digest);
    const entry = this.#store.find(ownKey);
    if (entry === undefined || this.#changedFile(entry, request.file) !== undefined) return false;
    this.#store.rename(ownKey, await keyOf(request, sources));
    return true;
  }

  close(): void {
    for (const key of this.#privateKeys) this.#store.remove(key);
  }

  #privateKey(digest: string): string {
    const key = `${digest}.${this.#id}`;
    this.#privateKeys.add(key);
    return key;
  }

  async #openTestKey(request: ServersRequest): Promise<string> {
    const sources = readSources(request.file);
    if (request.file.inputFiles === undefined) return this.#privateKey(sources.digest);
    const key = await keyOf(request, sources);
    if (this.#options.refresh === true) this.#store.remove(key);
    return key;
  }

  /** A file that the steps wrote, such as a token or an upload, belongs with their data. */
  #changedFile({ writtenFiles }: DataEntry, file: AppFile): string | undefined {
    const stamps = this.#stamp(file);
    return Object.keys(writtenFiles).find((path) => (stamps[path] ?? '') !== writtenFiles[path]);
  }

  #discard(key: string, reason: string): void {
    this.#store.remove(key);
    this.#hint(`The "prepare" steps ran again, because ${reason}.`);
  }

  async #load(key: string, { request, labs, erase }: Preparation): Promise<boolean> {
    const entry = this.#store.find(key);
    if (entry === undefined) return false;
    const changed = this.#changedFile(entry, request.file);
    if (changed !== undefined) {
      this.#discard(
        key,
        `${stringToText(changed)} was written while they ran, and has changed since`,
      );
      return false;
    }
    request.onProgress('loading the saved data of "prepare"');
    const isLoaded = await this.#store.load(key, entry, labs).catch((error: unknown) => {
      // Data from which a server cannot start must not fail the next test too.
      this.#store.remove(key);
      throw error;
    });
    if (isLoaded) {
      if (!this.#hasRunSteps) this.reuseNotes[0] ??= reuseNote(entry, request.file);
      return true;
    }
    this.#discard(key, 'their saved data was damaged');
    await erase();
    return false;
  }

  /**
   * A test saves even fast steps. It compares the data of all its servers, and a second run of the
   * steps would write other times and random IDs.
   * @returns the duration of the steps
   */
  async #runAndSave(key: string, preparation: Preparation): Promise<number> {
    const { request, labs, run } = preparation;
    const { minStepsMs = 2000 } = this.#options;
    const isRepeated = this.#hasRunSteps;
    this.#hasRunSteps = true;
    const stamps = this.#stamp(request.file);
    const state = await uncopiedState(labs);
    const startedMs = performance.now();
    await run();
    const stepsMs = performance.now() - startedMs;
    if (request.isDetection === true && stepsMs < minStepsMs) return stepsMs;
    try {
      const after = await uncopiedState(labs);
      const [lost] = [...state, ...after].find(([id]) => state.get(id) !== after.get(id)) ?? [];
      if (lost !== undefined) throw new NotSaved(`a copy would lose ${lost.replace(/^\d+ /, '')}`);
      const written = changedStamps(stamps, this.#stamp(request.file));
      await this.#store.save(key, labs, written, addressCheck(preparation));
    } catch (error) {
      if (!(error instanceof NotSaved)) throw error;
      if (isRepeated || stepsMs >= minStepsMs)
        this.#hint(`The data of "prepare" was not saved, because ${error.message}.`);
    }
    return stepsMs;
  }

  #stamp({ folder }: AppFile): Stamps {
    const { env, ownPaths } = this.#options;
    return stampProject(folder, [...ownPaths, cacheFolder(env), stateFolder(env)]);
  }

  #hint(text: string): void {
    if (!this.speedHints.includes(text)) this.speedHints.push(text);
  }
}

/** By the number of the server and a description. A state that cannot be read equals no other. */
async function uncopiedState(labs: readonly Lab[]): Promise<ReadonlyMap<string, string>> {
  const states = await Promise.all(
    labs.map(async (lab) =>
      (await lab.uncopiedState().catch(() => [{ state: randomUUID() }]))
        .flatMap((state) => Object.entries(state))
        .map(([what, value]) => [`the ${what} of ${lab.spec.system}`, value] as const),
    ),
  );
  return new Map(states.flat().map(([what, value], index) => [`${index} ${what}`, value]));
}

/** A file that was removed gets an empty stamp. */
function changedStamps(before: Stamps, after: Stamps): Stamps {
  const paths = Object.keys({ ...before, ...after }).filter((one) => before[one] !== after[one]);
  return Object.fromEntries(paths.map((path) => [path, after[path] ?? '']));
}

/** The servers that load the data have other ports. */
function addressCheck({ services }: Preparation): (content: Buffer) => void {
  const addresses = [...services].flatMap(([name, service]) =>
    topologyOfConnection(service).seeds.flatMap(({ host, port }) =>
      [host, 'localhost'].map((one) => ({ name, text: `${one}:${port}` })),
    ),
  );
  return (content) => {
    const found = addresses.find(({ text }) => content.includes(text));
    if (found !== undefined)
      throw new NotSaved(`it contains the address of "${found.name}". Store that in "setup"`);
  };
}

function reuseNote({ savedAtMs }: DataEntry, { prepareInputs = [] }: AppFile): string {
  const time = new Date(savedAtMs).toISOString().replace(/\.\d+/, '');
  const age = formatDuration(Math.max(1, Math.round((Date.now() - savedAtMs) / 1000)) * 1000);
  const inputs = stringToText(prepareInputs.join(', '));
  return `The "prepare" steps did not run. Their data was saved at ${time} (${age} ago) for the same inputs: ${inputs}. To run them, add --refresh-data.`;
}
