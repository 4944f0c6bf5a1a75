/** Makes property tests repeatable. Set FENCEPOST_TEST_SEED to try other inputs. */
import fc from 'fast-check';

fc.configureGlobal({ seed: Number(process.env.FENCEPOST_TEST_SEED ?? 20261202) });
