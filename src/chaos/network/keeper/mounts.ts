/** The mounts of the network. They replace the files of its resolver, and the Unix sockets of the machine. */
import { spawnSync } from 'node:child_process';
import * as fs from 'node:fs';
import { dirname, join } from 'node:path';
import { statOf } from '../host-sockets.ts';
import type { BindMount, KeeperSettings } from '../messages.ts';

type FstabLine = readonly [source: string, target: string, type: string, options: string];

export class Mounts {
  readonly #settings: KeeperSettings;
  /** Folders whose list of entries is the network's own. The entries are still those of the machine. */
  readonly #privateFolders = new Set<string>();
  /** Empty files of the machine that were needed as mount points. */
  readonly #placeholders: string[] = [];

  constructor(settings: KeeperSettings) {
    this.#settings = settings;
  }

  /** @throws {Error} a target still shows the file of the machine */
  bind(wanted: readonly BindMount[]): void {
    const mounts = wanted.filter(isPending);
    const folders = mounts.flatMap((one) => this.#folderToMakePrivate(one) ?? []);
    this.#makePrivate([...new Set(folders)]);
    for (const { target } of mounts.filter(({ isRequired }) => isRequired))
      if (statOf(target) === undefined) this.#createMountPoint(target);
    const failure = this.#mount(
      mounts.map(({ source, target }) => [source, target, 'none', 'bind']),
    );
    const missed = mounts.find(isPending);
    if (missed !== undefined) throw new Error(`cannot mount ${missed.target}: ${failure}`);
  }

  removePlaceholders(): void {
    for (const path of this.#placeholders) {
      spawnSync(this.#settings.tools.umount, ['--lazy', '--no-mtab', path]);
      // A server may have put its socket there meanwhile.
      if (statOf(path)?.isFile() === true) fs.rmSync(path, { force: true });
    }
  }

  /**
   * A mount over a socket vanishes when its server creates it again. One in a private folder does
   * not. But a file that a program creates there is private too, so a shared folder must stay as it is.
   */
  #folderToMakePrivate({ target, isRequired }: BindMount): string | undefined {
    let folder = dirname(target);
    while (statOf(folder) === undefined) folder = dirname(folder);
    if (this.#privateFolders.has(folder)) return undefined;
    if (statOf(target) !== undefined) return holdsOnlySockets(folder) ? folder : undefined;
    const isShared =
      folder === dirname(target) &&
      isPermitted(folder, fs.constants.W_OK) &&
      !holdsOnlySockets(folder);
    return isRequired && !isShared ? folder : undefined;
  }

  #makePrivate(folders: readonly string[]): void {
    const opened = folders.map((path) => ({
      path,
      descriptor: fs.openSync(path, 'r'),
      mode: fs.statSync(path).mode.toString(8).slice(-4),
      entries: fs.readdirSync(path, { withFileTypes: true }),
    }));
    this.#mount(opened.map(({ path, mode }) => ['tmpfs', path, 'tmpfs', `mode=${mode}`]));
    const binds = opened.flatMap(({ path, descriptor, entries }) => {
      const covered = `/proc/${process.pid}/fd/${descriptor}`;
      if (fs.statSync(path).dev === fs.fstatSync(descriptor).dev) return [];
      this.#privateFolders.add(path);
      return entries.flatMap((entry) => showAgain(entry, covered, path));
    });
    this.#mount(binds);
    for (const { descriptor } of opened) fs.closeSync(descriptor);
  }

  #createMountPoint(target: string): void {
    fs.mkdirSync(dirname(target), { recursive: true });
    fs.writeFileSync(target, '', { flag: 'a' });
    if (![...this.#privateFolders].some((folder) => target.startsWith(`${folder}/`)))
      this.#placeholders.push(target);
  }

  /** A socket may vanish at any moment, so the caller checks the result. @returns the errors */
  #mount(lines: readonly FstabLine[]): string {
    if (lines.length === 0) return '';
    const { tools, folder } = this.#settings;
    const fstab = join(folder, 'fstab');
    fs.writeFileSync(fstab, lines.map((line) => `${line.map(fstabField).join(' ')}\n`).join(''));
    const options = ['--all', '--no-mtab', '--no-canonicalize', '--fstab', fstab];
    return spawnSync(tools.mount, options, { encoding: 'utf8' }).stderr.trim();
  }
}

function isPending({ source, target, isRequired }: BindMount): boolean {
  const [wanted, shown] = [statOf(source), statOf(target)];
  if (shown === undefined) return isRequired;
  return wanted?.dev !== shown.dev || wanted.ino !== shown.ino;
}

/** Creates the entry in the private folder. @returns the mount that gives it the content that it had */
function showAgain(entry: fs.Dirent, covered: string, folder: string): readonly FstabLine[] {
  const [source, target] = [join(covered, entry.name), join(folder, entry.name)];
  if (entry.isSymbolicLink()) {
    fs.symlinkSync(fs.readlinkSync(source), target);
    return [];
  }
  if (entry.isDirectory()) fs.mkdirSync(target);
  else fs.writeFileSync(target, '');
  return [[source, target, 'none', 'rbind']];
}

/** Such as /run/postgresql. An empty folder elsewhere may be meant for anything. */
function holdsOnlySockets(folder: string): boolean {
  if (!isPermitted(folder, fs.constants.R_OK)) return false;
  const entries = fs.readdirSync(folder, { withFileTypes: true });
  return (
    (folder.startsWith('/run/') || entries.some((entry) => entry.isSocket())) &&
    entries.every((entry) => entry.isSocket() || /\.pid$|sock\w*\.lock$|^\.s\./.test(entry.name))
  );
}

function isPermitted(path: string, mode: number): boolean {
  try {
    fs.accessSync(path, mode);
    return true;
  } catch {
    // It belongs to another user, or is gone.
    return false;
  }
}

function fstabField(text: string): string {
  return text.replaceAll(
    /[ \t\n\\]/g,
    (one) => `\\${one.charCodeAt(0).toString(8).padStart(3, '0')}`,
  );
}
