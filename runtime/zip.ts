import { unzipSync } from 'fflate';

/**
 * Reads one file from a zip archive, such as a Python wheel.
 *
 * @returns undefined if no entry's name satisfies `wanted`
 * @throws Error if the archive is corrupt or uses an unknown compression method
 */
export function unzipEntry(archive: Buffer, wanted: (name: string) => boolean): Buffer | undefined {
  const [content] = Object.values(unzipSync(archive, { filter: ({ name }) => wanted(name) }));
  return content && Buffer.from(content.buffer, content.byteOffset, content.length);
}
