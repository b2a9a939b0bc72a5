/** Packs a configuration reproducibly: the same files always produce the same bytes (T5.1). */
import { createWriteStream } from 'node:fs';
import { posix } from 'node:path';
import { Readable } from 'node:stream';
import { pipeline } from 'node:stream/promises';
import { pack } from 'tar-stream';
import { checkArchive } from '../../../api/terraform/archive.js';
import { isConfigFile, validateConfigFiles } from '../../../api/terraform/config-scan.js';
import { PRIVATE_FILE } from '../../../components/terraform/shared/durable-files.js';
import { OperationRefused, throwIfRefusal } from '../../../components/terraform/runner/refused.js';
import { queueTarEntry } from '../../../runtime/tar-entry.js';
import type { SourceEntry } from './source.js';

/**
 * Validates the entries and writes them to a sorted archive.
 *
 * @param options.workdir the engine's working directory; the configuration files in it are validated
 * @throws Refused `InvalidArchive`, `InvalidConfiguration`, `BackendConflict`, `EncryptionUnsupported`
 */
export async function packArchive(
  entries: readonly SourceEntry[],
  {
    workdir,
    file,
    overrideBackend,
  }: { workdir: string; file: string; overrideBackend?: boolean | undefined },
): Promise<void> {
  const checked = throwIfRefusal(checkArchive(entries.map((entry) => ({ size: 0, ...entry }))));
  const kept = checked.entries.map(({ position, path }) => ({ ...entries[position]!, path }));
  await validateWorkdir(kept, workdir, { overrideBackend });
  const archive = pack();
  const written = pipeline(archive, createWriteStream(file, { mode: PRIVATE_FILE }));
  const adding = (async () => {
    for (const entry of kept.sort((a, b) => (a.path < b.path ? -1 : 1))) await add(archive, entry);
    archive.finalize();
  })();
  try {
    await Promise.all([adding, written]);
  } catch (error) {
    archive.destroy();
    await written.catch(() => undefined);
    throw error;
  }
}

/** A fixed modification time. Entries do not record when, where or by whom they were created. */
const FIXED_MTIME = new Date(0);

async function add(archive: ReturnType<typeof pack>, entry: SourceEntry): Promise<void> {
  const { path: name } = entry;
  if (entry.kind === 'symlink') {
    queueTarEntry(archive, { name, type: 'symlink', linkname: entry.target, mtime: FIXED_MTIME });
    return;
  }
  const mode = entry.isExecutable ? 0o755 : 0o644;
  const stream = entry.content.stream();
  if (Buffer.isBuffer(stream)) {
    queueTarEntry(archive, { name, mode, mtime: FIXED_MTIME }, stream);
    return;
  }
  const sink = archive.entry({ name, mode, size: entry.size, mtime: FIXED_MTIME });
  await pipeline(stream instanceof Readable ? stream : Readable.from(stream), sink);
}

async function validateWorkdir(
  entries: readonly SourceEntry[],
  workdir: string,
  options: Parameters<typeof validateConfigFiles>[1],
): Promise<void> {
  const workdirExists =
    workdir === '' || entries.some(({ path }) => path === workdir || path.startsWith(`${workdir}/`));
  if (!workdirExists)
    throw new OperationRefused({
      reason: 'InvalidConfiguration',
      message: `workdir is ${JSON.stringify(workdir)}, but the configuration has no such directory, or .terraformignore excludes it`,
    });
  const files = entries.flatMap((entry) => {
    const folder = posix.dirname(entry.path);
    const isRootConfigFile =
      (folder === '.' ? '' : folder) === workdir && isConfigFile(posix.basename(entry.path));
    return isRootConfigFile && entry.kind === 'file' ? [entry] : [];
  });
  const texts = await Promise.all(
    files.map(async ({ path, content }) => ({ name: posix.basename(path), text: await content.text() })),
  );
  // Symlink targets are validated on the host, before the engine reads them.
  const refusal = validateConfigFiles(texts, options);
  if (refusal !== undefined) throw new OperationRefused(refusal);
}
