/** What every protocol reports when a valve fails a request. */
import type { WireReply } from './wire.ts';

export const injectedMessage = 'fencepost injected this error';

export const injectedReply: WireReply = {
  text: 'injected error',
  status: 'rejected',
  effect: 'wrote-nothing',
  refusal: undefined,
  injected: true,
};
