import { runSimAgents, runSimHub } from './run.js';

const [, , role, file] = process.argv;
if ((role !== 'agents' && role !== 'hub') || file === undefined) {
  process.stderr.write('usage: node placement.js agents|hub CONFIG\n');
  process.exit(2);
}
// On a full disk, drop log lines instead of crashing.
process.stdout.on('error', () => undefined);
const controller = new AbortController();
for (const name of ['SIGTERM', 'SIGINT'] as const) process.once(name, () => controller.abort());
const log = (line: string): void => void process.stdout.write(`${new Date().toISOString()} ${line}\n`);
await (role === 'agents'
  ? runSimAgents(file, controller.signal, log)
  : runSimHub(file, controller.signal, log));
process.exit(0);
