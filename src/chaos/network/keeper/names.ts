/** The DNS of the network. Each name gets an address of its own, so an attempt to connect shows the name. */
import { createSocket } from 'node:dgram';
import { once } from 'node:events';
import { existsSync, readFileSync } from 'node:fs';
import { isIP } from 'node:net';
import { hostname } from 'node:os';
import { AUTHORITATIVE_ANSWER, decode, encode, RECURSION_AVAILABLE } from 'dns-packet';
import { getOrInsert } from '../../../base/domain/get-or-insert.ts';
import { isLoopback } from '../../../base/domain/target.ts';

export const resolverAddress = '127.0.0.53';
const noSuchName = 3;

export class Names {
  /** The names that the machine's hosts file gives to itself stay local. */
  readonly #local = new Map([
    ['localhost', '127.0.0.1'],
    [hostname().toLowerCase(), '127.0.0.1'],
    ...localNames(readEtc('hosts')),
  ]);
  readonly #others = new Map<string, string>();

  /** The files of /etc that make every resolver ask this one, by their paths. */
  get files(): Readonly<Record<string, string>> {
    const hosts = [...this.#local].map(([name, address]) => `${address} ${name}\n`);
    return {
      '/etc/hosts': `${hosts.join('')}::1 localhost\n`,
      '/etc/resolv.conf': `nameserver ${resolverAddress}\n`,
      '/etc/nsswitch.conf': `${readEtc('nsswitch.conf').replace(/^hosts:.*/m, '')}\nhosts: files dns\n`,
    };
  }

  /** From 198.18.0.0/16, which is reserved for tests. */
  addressOf(host: string): string {
    const name = host.toLowerCase();
    if (isIP(name) !== 0 || name === '*') return name;
    if (name.endsWith('.localhost')) return '127.0.0.1';
    const number = this.#others.size + 1;
    const next = (): string => `198.18.${Math.floor(number / 256) % 256}.${number % 256}`;
    return this.#local.get(name) ?? getOrInsert(this.#others, name, next);
  }

  nameOf(address: string): string {
    return [...this.#others].find(([, one]) => one === address)?.[0] ?? address;
  }

  async serve(): Promise<void> {
    const socket = createSocket('udp4').on('message', (query, { port, address }) => {
      const reply = this.#answer(query);
      if (reply !== undefined) socket.send(reply, port, address);
    });
    await once(socket.bind(53, resolverAddress), 'listening');
  }

  #answer(query: Buffer): Buffer | undefined {
    try {
      const { id, questions = [] } = decode(query);
      const known = questions.filter(({ name }) => !/(?:^|\.)(?:invalid|arpa)$/i.test(name));
      const answers = known
        .filter(({ type }) => type === 'A')
        .map(({ name }) => ({ type: 'A' as const, name, data: this.addressOf(name) }));
      const code = known.length === 0 ? noSuchName : 0;
      const flags = AUTHORITATIVE_ANSWER + RECURSION_AVAILABLE + code;
      return encode({ id, type: 'response', flags, questions, answers });
    } catch {
      // The datagram is no DNS query.
      return undefined;
    }
  }
}

function localNames(hosts: string): readonly (readonly [name: string, address: string])[] {
  return hosts.split('\n').flatMap((line) => {
    const [address = '', ...names] = line.replace(/#.*/, '').trim().toLowerCase().split(/\s+/);
    const isLocal = isIP(address) === 4 && isLoopback({ host: address });
    return isLocal ? names.map((name) => [name, address] as const) : [];
  });
}

function readEtc(name: string): string {
  const path = `/etc/${name}`;
  return existsSync(path) ? readFileSync(path, 'utf8') : '';
}
