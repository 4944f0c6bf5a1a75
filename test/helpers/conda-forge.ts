/** Other server versions for soak tests, installed from conda-forge with micromamba. */
import { afterAll, beforeAll, vi } from 'vitest';
import { programVariable } from '../../src/chaos/lab/programs.ts';
import { condaForgeBinary, installTimeoutMs } from './conda-forge-binary.ts';

export { condaForgeBinary };

/** Makes the labs of the enclosing `describe` run this package as `program`. Call it before `useLab`. */
export function useCondaForgeServer(program: string, spec: string, executable: string): void {
  beforeAll(async () => {
    vi.stubEnv(programVariable(program), await condaForgeBinary(spec, executable));
  }, installTimeoutMs);
  afterAll(() => {
    vi.unstubAllEnvs();
  });
}
