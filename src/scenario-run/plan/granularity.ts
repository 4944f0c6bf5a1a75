/** Adjusts time bounds for servers that can expire a lease late. */
import type { InvariantSpec } from '../../locks/model/invariant-spec.ts';
import type { LockProtocol } from '../../chaos/protocol/protocol.ts';

/** Extends each bound by the expiry granularity, once per lease in the bound. */
export function withGranularity(
  specs: readonly InvariantSpec[],
  { expiryGranularityMs }: Pick<LockProtocol, 'expiryGranularityMs'>,
): readonly InvariantSpec[] {
  return specs.map((spec) => {
    if (spec.within === undefined) return spec;
    const { leaseFactor, addMs } = spec.within;
    return { ...spec, within: { leaseFactor, addMs: addMs + leaseFactor * expiryGranularityMs } };
  });
}
