import type { AddressInfo } from 'node:net';
import { listen, closeServer } from '../../../../runtime/http-server.js';
import type { CommandContext } from '../context.js';
import { clientDataConverter } from '../encryption.js';
import { EXIT } from '../exit-codes.js';
import { onInterrupt } from '../interrupt.js';

export interface CodecOptions {
  port: number;
  origin?: string[];
}

/** Serves the codec endpoint until Ctrl-C. */
export async function runCodecCommand(context: CommandContext, options: CodecOptions): Promise<number> {
  const converter = await clientDataConverter(context, async () => (await context.openCluster()).kube);
  const [payloadCodec] = converter.payloadCodecs ?? [];
  if (payloadCodec === undefined) throw new Error('the data converter has no codec');
  const origins = options.origin ?? (await localWebUiOrigins(context));
  const { createCodecEndpoint } = await import('../../../../runtime/encryption/codec-endpoint.js');
  const server = createCodecEndpoint({
    codec: payloadCodec,
    authorize: () => Promise.resolve(undefined),
    origins,
    loopbackOnly: true,
  });
  await listen(server, { host: '127.0.0.1', port: options.port, setting: '--port' });
  const { port } = server.address() as AddressInfo;
  const { terminal } = context;
  terminal.out(`http://127.0.0.1:${port}`);
  terminal.note(
    origins.length === 0
      ? 'pass this URL to the temporal CLI with --codec-endpoint; no Web UI is allowed because --origin was not specified'
      : `in the Web UI at ${origins.join(', ')}, enter this URL under "Codec Server"; with the temporal CLI, use --codec-endpoint`,
  );
  const interrupt = onInterrupt();
  await new Promise<void>((resolve) => {
    interrupt.signal.addEventListener('abort', () => {
      resolve();
    });
  });
  await closeServer(server);
  interrupt.dispose();
  return EXIT.ok;
}

/** Returns the Web UI origins of the local environment, if it is running. */
async function localWebUiOrigins(context: CommandContext): Promise<string[]> {
  const cluster = await context.openCluster().catch(() => undefined);
  const ui = cluster?.local?.endpoints.temporalUi;
  if (!ui) return [];
  const { protocol, port } = new URL(ui);
  return ['127.0.0.1', 'localhost'].map((host) => `${protocol}//${host}:${port}`);
}
