/** The property: the reported outcome of a release equals the state read on a second connection. */
import fc from 'fast-check';
import { expect } from 'vitest';
import type { Backend } from '../../../../../src/locks/backend.ts';
import { holdOwner, numbers, release, type Options } from './operator.ts';

/** One lock, written and read by a raw client. Owners are numbered. */
export interface RawLock {
  readonly name: string;
  readonly owner: (n: number) => string;
  add(owners: readonly number[]): Promise<unknown>;
  removeAll(): Promise<unknown>;
  owners(): Promise<readonly string[]>;
}

export interface Subject {
  readonly convention: string;
  /** Not recognized without `--convention`. */
  readonly forcedOnly?: boolean;
  /** Numbers of simultaneous holders to try. Default: one. */
  readonly sizes?: readonly number[];
  /** Without `--holder`, the first of several holders is released. */
  readonly defaultsToFirst?: boolean;
  readonly canHold?: boolean;
  lock(id: number): RawLock;
}

interface Case {
  readonly size: number;
  readonly forced: boolean;
  readonly holder: 'none' | 'last' | 'stranger';
  readonly hold: boolean;
  readonly meanwhile: 'nothing' | 'removed' | 'replaced';
}

const stranger = 9000;
let nextId = 0;

export async function checkReleases(backend: Backend, subject: Subject): Promise<void> {
  const { sizes = [1] } = subject;
  const cases = fc.record<Case>({
    size: fc.constantFrom(...sizes),
    forced: fc.boolean(),
    holder: fc.constantFrom('none', 'none', 'last', 'last', 'stranger'),
    hold: fc.constantFrom(false, false, false, true),
    meanwhile: fc.constantFrom('nothing', 'nothing', 'removed', 'replaced'),
  });
  const examples = sizes.map((size): [Case] => [
    { size, forced: true, holder: 'last', hold: false, meanwhile: 'nothing' },
  ]);
  const property = fc.asyncProperty(cases, (one) => checkCase(backend, subject, one));
  await fc.assert(property, {
    seed: 1861 + subject.convention.length,
    numRuns: 14,
    examples,
    plugins: [fc.unbiased()],
  });
}

async function checkCase(backend: Backend, subject: Subject, one: Case): Promise<void> {
  const lock = subject.lock((nextId += 1));
  await lock.add(numbers(one.size));
  const meant = lock.owner({ none: 0, last: one.size - 1, stranger }[one.holder]);
  let before = await lock.owners();
  const outcome = await release(backend, lock.name, {
    ...optionsOf(subject, one, meant),
    async meanwhile() {
      if (one.meanwhile !== 'nothing') await lock.removeAll();
      if (one.meanwhile === 'replaced') await lock.add([stranger + 1]);
      before = await lock.owners();
    },
  });
  const after = new Set(await lock.owners());
  expect(expectedOutcomes(subject, one)).toContain(outcome);
  if (outcome === 'released') {
    expect(before).toContain(meant);
    expect(after).toEqual(
      new Set(one.hold ? [holdOwner] : before.filter((owner) => owner !== meant)),
    );
  } else expect(after).toEqual(new Set(before));
  if (outcome === 'already-gone') expect(after).not.toContain(meant);
  await lock.removeAll();
}

function optionsOf(
  { convention, forcedOnly = false }: Subject,
  one: Case,
  holder: string,
): Options {
  return {
    ...(one.forced || forcedOnly ? { convention } : {}),
    ...(one.holder === 'none' ? {} : { holder }),
    ...(one.hold ? { holdMs: 60_000 } : {}),
  };
}

/** Without this, an implementation that refuses everything would satisfy the property. */
function expectedOutcomes(subject: Subject, one: Case): readonly string[] {
  if (one.holder === 'stranger') return ['already-gone', 'holder-not-named'];
  const ambiguous = one.holder === 'none' && one.size > 1 && subject.defaultsToFirst !== true;
  if (ambiguous || (one.hold && subject.canHold !== true))
    return ['plan:format-recognised', 'plan:account-may-release'];
  if (one.meanwhile === 'nothing') return ['released'];
  return one.meanwhile === 'replaced' && one.holder === 'none'
    ? ['changed-hands']
    : ['already-gone'];
}
