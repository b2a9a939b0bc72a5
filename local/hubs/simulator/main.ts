import { startSimulator, type SimulatorConfig } from './run.js';

const [, , config] = process.argv;
if (config === undefined) {
  process.stderr.write('usage: node hubs.js CONFIG_AS_JSON\n');
  process.exit(2);
}
await startSimulator(
  JSON.parse(config) as SimulatorConfig,
  (line) => void process.stdout.write(`${new Date().toISOString()} ${line}\n`),
);
