/** How migration tools derive the keys of their session locks. */
import { crc32 } from 'node:zlib';

export function railsKey(database: string): string {
  return String(2_053_462_845n * BigInt(crc32(database)));
}

export function golangMigrateKey(text: string): string {
  return String(BigInt.asUintN(32, BigInt(crc32(text)) * 1_486_364_155n));
}

/** Java's `String.hashCode`. Flyway applies it to the quoted name of its history table. */
export function javaHashCode(text: string): number {
  return text.split('').reduce((hash, unit) => (Math.imul(hash, 31) + unit.charCodeAt(0)) | 0, 0);
}
