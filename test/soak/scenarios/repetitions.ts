import { z } from 'zod';

/** How often each scenario runs. `FENCEPOST_TEST_REPEAT=20` gives the figures in docs/figures.md. */
export const repetitions = z.coerce
  .number()
  .int('FENCEPOST_TEST_REPEAT must be an integer')
  .positive('FENCEPOST_TEST_REPEAT must be positive')
  .parse(process.env.FENCEPOST_TEST_REPEAT ?? 1);
