/** A valve that admits everything, records it, and fails or splits the requests that a test selects. */
import { onTestFinished } from 'vitest';
import type { Endpoint } from '../../../../src/base/domain/target.ts';
import type { Listener } from '../../../../src/chaos/proxy/listen.ts';
import type {
  Arrival,
  OpenWireProxy,
  RequestValve,
  WireReply,
  WireRequest,
} from '../../../../src/chaos/proxy/wire.ts';
import { parseTarget } from '../../../../src/systems/registry.ts';

export class FakeValve implements RequestValve {
  /** Without control requests. */
  readonly exchanges: { request: WireRequest; reply: WireReply | undefined }[] = [];
  readonly problems: string[] = [];
  /** The requests that the server executed before their commit. */
  readonly splits: string[] = [];
  #failNext: string | undefined;
  #beforeCommit: (() => Promise<unknown>) | undefined;

  /** From now on, separates each request from its commit, if the proxy can, and calls `meanwhile` in between. */
  splitAll(meanwhile: () => Promise<unknown>) {
    this.#beforeCommit = meanwhile;
  }

  stopSplitting() {
    this.#beforeCommit = undefined;
  }

  /** Fails the next request whose text contains `text`. */
  failNext(text: string) {
    this.#failNext = text;
  }

  get injected() {
    return this.exchanges
      .filter(({ reply }) => reply?.injected === true && reply.status === 'rejected')
      .map(({ request }) => request.text);
  }

  admit = async (request: WireRequest, { execute }: Arrival = {}) => {
    if (this.#beforeCommit && (await execute?.())) {
      this.splits.push(request.text);
      await this.#beforeCommit();
    }
    return (reply: WireReply | undefined) => {
      if (request.effect !== 'control') this.exchanges.push({ request, reply });
      return Promise.resolve(undefined);
    };
  };

  fails = ({ text }: WireRequest) => {
    if (this.#failNext === undefined || !text.includes(this.#failNext)) return false;
    this.#failNext = undefined;
    return true;
  };

  undecodable = (reason: string) => {
    this.problems.push(reason);
  };

  oversized = (what: string) => {
    this.problems.push(`oversized ${what}`);
  };
}

/** Closed after the test. */
export async function gated(open: (valve: RequestValve) => Promise<Listener>) {
  const valve = new FakeValve();
  const proxy = await open(valve);
  onTestFinished(() => proxy.close());
  return { valve, endpoint: proxy.endpoint, address: addressOf(proxy.endpoint) };
}

/** A proxy to a lab server, and the target URL with the address of the proxy. */
export async function proxyTo(target: string, openProxy: OpenWireProxy) {
  const [endpoint] = parseTarget(target).endpoints;
  const proxy = await gated((valve) => openProxy({ endpoint }, valve));
  return { ...proxy, url: target.replace(addressOf(endpoint), proxy.address) };
}

const addressOf = ({ host, port }: Endpoint) => `${host}:${port}`;

export const injectedError = /fencepost injected/;
