/** The invariants that a test checks: those of the file, the default `serial`, and the built-in ones. */
import { allFaults } from '../../chaos/model/app-faults.ts';
import {
  builtInInvariants,
  renewalInvariant,
  type InvariantVerdict,
} from '../../chaos/model/app-report.ts';
import { appInvariantName, type AppSpec } from './schema.ts';

export interface SpecWithSerial extends AppSpec {
  /** The name of the `serial` that fencepost added beside the file's own invariants on the data. */
  readonly addedSerial?: string | undefined;
}

const defaultName = 'same-as-serial';

export function withDefaultSerial(spec: AppSpec): SpecWithSerial {
  const { invariants } = spec;
  if (invariants.some(({ serial }) => serial !== undefined)) return spec;
  const name = unusedName(invariants.map(appInvariantName));
  const serial = { name, ignore: [], under: [allFaults] };
  const hasOwnRule = invariants.some((one) => one['no-errors'] === undefined);
  return {
    ...spec,
    invariants: [...invariants, { serial }],
    ...(hasOwnRule && { addedSerial: name }),
  };
}

function unusedName(taken: readonly string[]): string {
  let name = defaultName;
  for (let suffix = 2; taken.includes(name); suffix += 1) name = `${defaultName}-${suffix}`;
  return name;
}

/** Whether the file has a `serial` that can fail the test. */
export function reliesOnSerial({ invariants, addedSerial }: SpecWithSerial): boolean {
  return addedSerial === undefined && invariants.some(({ serial }) => serial !== undefined);
}

/** The declared invariants, then the built-in ones. */
export function invariantsOf({
  invariants,
  lock,
  addedSerial,
}: SpecWithSerial): readonly Pick<InvariantVerdict, 'invariant' | 'builtIn' | 'isAdded'>[] {
  const declared = invariants.map(appInvariantName);
  const requested = lock.mustRenew === true ? [renewalInvariant] : [];
  return [...new Set([...declared, ...requested, ...builtInInvariants])].map((invariant) => ({
    invariant,
    builtIn: !declared.includes(invariant),
    ...(invariant === addedSerial && { isAdded: true }),
  }));
}
