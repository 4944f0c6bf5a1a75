/** Some libraries store a hash in place of the name that the application uses. */
import { createHash } from 'node:crypto';
import { parseText, textToBytes, type Text } from '../../../base/domain/text.ts';

const defaultRegion = 'DEFAULT';

/** The stored names that `name` can stand for in a table of this convention. */
export function hashedNames(convention: string, name: Text): readonly Text[] {
  if (convention === 'symfony-lock')
    return [parseText(createHash('sha256').update(textToBytes(name)).digest('hex'))];
  return convention.startsWith('spring-integration') ? springNames(name) : [];
}

/** In the default region, and as `region/name`. */
function springNames(name: Text): Text[] {
  const slash = name.indexOf('/');
  const readings = [
    [defaultRegion, name],
    ...(slash > 0 ? [[name.slice(0, slash), name.slice(slash + 1)]] : []),
  ];
  return readings.map(([region = '', key = '']) =>
    parseText(`${region}/${nameUuid(parseText(key))}`),
  );
}

/** Java's `UUID.nameUUIDFromBytes`. */
function nameUuid(name: Text): string {
  const bytes = createHash('md5').update(textToBytes(name)).digest();
  bytes.writeUInt8((bytes.readUInt8(6) & 0x0f) | 0x30, 6);
  bytes.writeUInt8((bytes.readUInt8(8) & 0x3f) | 0x80, 8);
  return bytes.toString('hex').replace(/^(.{8})(.{4})(.{4})(.{4})/, '$1-$2-$3-$4-');
}
