import { mkdir, realpath, rename, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { type Document, isCollection, stringify } from 'yaml';
import { shortenDnsLabel } from '../../../../api/plan/naming.js';
import { CliError } from '../../core/cli-error.js';
import type { ParsedFile } from '../manifests/parse.js';
import { documentEdits, type ImportedObject } from './convert.js';

/**
 * Writes each converted object to its own file, `<namespace>/<kind>-<name>.yaml`. Executions go in a separate
 * directory, because applying one starts a run. Existing files are never overwritten.
 *
 * @returns the written files
 * @throws CliError if a file already exists
 */
export async function writeConverted(folder: string, objects: readonly ImportedObject[]): Promise<string[]> {
  const written: string[] = [];
  for (const { source, converted } of objects) {
    if (converted === undefined) continue;
    const { kind, name, namespace } = source;
    const part = kind === 'DRPlanExecution' ? 'executions' : '';
    // File names come from the objects, so they are sanitized to prevent path traversal.
    const file = join(
      folder,
      shortenDnsLabel(namespace, 63),
      part,
      `${kind.toLowerCase()}-${shortenDnsLabel(name, 100)}.yaml`,
    );
    await mkdir(dirname(file), { recursive: true });
    await writeFile(file, stringify(converted, { lineWidth: 0, aliasDuplicateObjects: false }), {
      flag: 'wx',
    }).catch((error: NodeJS.ErrnoException) => {
      if (error.code !== 'EEXIST') throw error;
      throw new CliError(`${file} already exists and was not overwritten`, {
        hints: ['choose another directory with --to DIR, or remove the file'],
      });
    });
    written.push(file);
  }
  return written;
}

/**
 * Edits files in place, changing only the converted fields and preserving comments. Each file is replaced atomically.
 *
 * @returns the changed files
 */
export async function rewriteFiles(
  files: readonly ParsedFile[],
  objects: readonly ImportedObject[],
): Promise<string[]> {
  const written: string[] = [];
  for (const file of files) {
    const here = objects.filter(({ source, edits }) => source.source.file === file.file && edits.length > 0);
    if (here.length === 0) continue;
    for (const object of here) applyEdits(object.source.source.document, object);
    const text = file.documents.map((document) => document.toString({ lineWidth: 0 })).join('');
    // Renaming over a symbolic link would replace the link instead of its target.
    const target = await realpath(file.file);
    const temporary = `${target}.${process.pid}.tmp`;
    await writeFile(temporary, text, { flag: 'wx' });
    await rename(temporary, target);
    written.push(file.file);
  }
  return written;
}

function applyEdits(document: Document, object: ImportedObject): void {
  for (const change of documentEdits(object)) {
    const path = [...change.path];
    if (change.op === 'remove') document.deleteIn(path);
    else if (isCollection(document.getIn(path.slice(0, -1)))) document.setIn(path, change.value);
  }
}
