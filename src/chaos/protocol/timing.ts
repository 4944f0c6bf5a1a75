/** Timing constants shared by the runner and its workers, in ms. */

/** Deadline of one request to the lock service or the resource. */
export const requestTimeoutMs = 2000;

export const heartbeatEveryMs = 50;
