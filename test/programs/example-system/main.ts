/** The fencepost command line with the example system added. */
import { main } from '../../../src/main/main.ts';
import { registerSystem } from '../../../src/systems/registry.ts';
import { files } from './system.ts';

registerSystem(files);
await main(process.argv);
