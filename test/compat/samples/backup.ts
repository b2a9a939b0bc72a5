import { openArchive } from '../../../client/cli/plan/backup/archive.js';

/** The manifest of a backup archive and all its objects by type, as today's code reads them. */
export async function readBackup(
  file: string,
): Promise<{ manifest: object; objects: Record<string, object[]> }> {
  const archive = await openArchive(file);
  try {
    const objects: Record<string, object[]> = {};
    for (const type of new Set(archive.manifest.entries.map(({ name }) => name.split('/')[0] ?? ''))) {
      objects[type] = [];
      for await (const object of archive.objects(type)) objects[type].push(object);
    }
    return { manifest: archive.manifest, objects };
  } finally {
    await archive.close();
  }
}
