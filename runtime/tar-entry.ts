import type { Pack } from 'tar-stream';

/**
 * Queues an entry that is not streamed. When an archive fails, each unwritten entry emits the archive's error too, and
 * an error without a listener would end the process.
 */
export function queueTarEntry(archive: Pack, header: Parameters<Pack['entry']>[0], content?: Buffer): void {
  const entry = content === undefined ? archive.entry(header) : archive.entry(header, content);
  entry.on('error', () => undefined);
}
