/** The configuration as a run task downloads it (T10.2). */
import { Readable, type Writable } from 'node:stream';
import { pipeline } from 'node:stream/promises';
import { createGzip } from 'node:zlib';
import { extract, pack } from 'tar-stream';
import { REMOTE_DATA_FOLDER } from '../../../../api/terraform/source/archive.js';
import { queueTarEntry } from '../../../../runtime/tar-entry.js';

/** Compresses a run's archive, and omits the outputs of other workspaces, which are not shared with the task. */
export function buildConfigurationDownload(archive: AsyncIterable<Uint8Array>): AsyncIterable<Uint8Array> {
  const gzip = createGzip();
  const [unpacked, packed] = [extract(), pack()];
  const copy = async (): Promise<void> => {
    for await (const entry of unpacked) {
      const { name, type, mode, size, mtime, linkname } = entry.header;
      const header = { name, type, mode, size, mtime, linkname };
      if (name.split('/').includes(REMOTE_DATA_FOLDER)) entry.resume();
      else if (type === 'file') await pipeline(entry, packed.entry(header));
      else {
        queueTarEntry(packed, header);
        entry.resume();
      }
    }
  };
  // The archive ends only once the store has verified all of its source.
  Promise.all([pipeline(Readable.from(archive), unpacked as unknown as Writable), copy()]).then(
    () => packed.finalize(),
    (error: Error) => gzip.destroy(error),
  );
  // The reader of `gzip` receives any error, or has disconnected.
  pipeline(packed, gzip).catch((error: Error) => unpacked.destroy(error));
  return gzip;
}
