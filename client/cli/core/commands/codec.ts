import { type Command, InvalidArgumentError } from 'commander';
import { addExamples, collectRepeatedOption, type CommandRunner } from './shared.js';
import type { CodecOptions } from '../work/codec.js';

const DEFAULT_PORT = 8234;

export function addCodec(program: Command, perform: CommandRunner): void {
  const command = program
    .command('codec')
    .summary('show encrypted and large payloads in the Temporal Web UI on this machine')
    .description(
      'Run a codec server on 127.0.0.1 until interrupted. The Temporal Web UI and the temporal CLI on this machine use it to display encrypted payloads and large, compressed payloads. It reads the keys with your permissions, so users without access to the keys cannot see encrypted data.',
    )
    .option('--port <number>', 'port to listen on', parsePort, DEFAULT_PORT)
    .option(
      '--origin <url>',
      'allowed origin of the Web UI; can be repeated (default: the Web UI of the local environment)',
      collectRepeatedOption,
    )
    .action((options: CodecOptions, self: Command) =>
      perform(self, async (context) => (await import('../work/codec.js')).runCodecCommand(context, options)),
    );
  addExamples(command, [
    [
      'codec --encryption-keys secret:drover-system/drover-encryption --origin https://temporal.example.com',
      'Use the keys of a cluster installation',
    ],
    ['codec --encryption-keys ./keys', 'Use the keys of the local environment'],
  ]);
}

function parsePort(text: string): number {
  const port = Number(text);
  if (Number.isInteger(port) && port >= 0 && port <= 65_535) return port;
  throw new InvalidArgumentError('expected a port number from 0 to 65535.');
}
