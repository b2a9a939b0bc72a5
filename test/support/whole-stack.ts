/** Runs before every test file. */
import { resetServers } from './servers.js';

await resetServers();
