/** A JSON value that lists the holders of a lock, and stays when they leave: `{"max":3,"holders":[]}`. */
import { parseJson } from '../../base/domain/json.ts';
import { textToBytes, type Text } from '../../base/domain/text.ts';

export interface HolderDocument {
  readonly holders: number;
  /** It has room for several holders, or for none, so it is more than one holder's token. */
  readonly outlivesHolder: boolean;
}

const listField = /^(?:(?:lock|current|active)_?)?(?:holders|owners|leases|readers|writers)$/i;
const holderField =
  /^(?:(?:lock|current)_?)?(?:(?:holder|owner|writer)(?:_?id|_?identity)?|(?:locked|held)(?:_?by)?)$/i;

/** Undefined unless the value is a JSON object with a field for its holders, or says that there are none. */
export function holderDocument(value: Text): HolderDocument | undefined {
  if (/^(?:unlocked|released|free)$/i.test(value)) return { holders: 0, outlivesHolder: true };
  if (!value.startsWith('{')) return undefined;
  const document = parseJson(Buffer.from(textToBytes(value)).toString());
  if (typeof document !== 'object' || document === null) return undefined;
  const fields = Object.entries(document).filter(
    ([name]) => listField.test(name) || holderField.test(name),
  );
  if (fields.length === 0) return undefined;
  const holders = Math.max(...fields.map(([, content]) => countOf(content)));
  return {
    holders,
    outlivesHolder: holders === 0 || fields.some(([name]) => listField.test(name)),
  };
}

function countOf(content: unknown): number {
  if (content === null || content === '' || content === false) return 0;
  return typeof content === 'object' ? Object.keys(content).length : 1;
}
