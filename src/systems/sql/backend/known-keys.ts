/** How migration tools derive the keys of their session locks. */
import crc32 from 'crc-32';

const checksum = (text: string): bigint => BigInt(crc32.str(text) >>> 0);

export function railsKey(database: string): string {
  return String(2_053_462_845n * checksum(database));
}

export function golangMigrateKey(text: string): string {
  return String(BigInt.asUintN(32, checksum(text) * 1_486_364_155n));
}

/** Java's `String.hashCode`. Flyway applies it to the quoted name of its history table. */
export function javaHashCode(text: string): number {
  return text.split('').reduce((hash, unit) => (Math.imul(hash, 31) + unit.charCodeAt(0)) | 0, 0);
}
