/** Finds the values that var-files give to variables which the root module declares sensitive (T5.5). */
import { posix } from 'node:path';
import { isObject, parseJson } from '../../../api/core/json.js';
import { findJsonBlocks } from '../../../api/terraform/json/blocks.js';
import type { Variable } from '../../../api/terraform/operation/terms.js';
import { listCredentials, toMaskedEntries, unescapeHcl } from '../../../api/terraform/sensitive-values.js';
import { mapSymlinks, resolveSymlink } from '../../../api/terraform/source/archive.js';
import type { ConfigFile } from '../../../api/terraform/source/config-scan.js';
import { findAttributeStrings, findSensitiveVariables } from '../../../api/terraform/source/hcl-blocks.js';
import { parentOf } from './references.js';
import type { RootFiles } from './root-module.js';
import type { SourceEntry } from './source.js';

/** The engines read these without being asked to. */
const AUTOMATIC = /^(terraform|.*\.auto)\.tfvars(\.json)?$/;

/** A value is listed as a JSON object, so that its long strings are masked, and only its credentials withhold an output. */
export async function listVarFileSecrets(
  entries: readonly SourceEntry[],
  { folder, files }: RootFiles,
  varFiles: readonly string[] = [],
): Promise<Variable[]> {
  const names = new Set(files.flatMap(listSensitiveNames));
  if (names.size === 0) return [];
  const links = mapSymlinks(entries);
  const paths = [
    ...entries
      .map(({ path }) => path)
      .filter((path) => parentOf(path) === folder && AUTOMATIC.test(posix.basename(path))),
    ...varFiles.map((file) => posix.join(folder, file)),
  ];
  const values: string[] = [];
  for (const path of paths) {
    const real = resolveSymlink(path, links) ?? path;
    const entry = entries.find((one) => one.path === real);
    if (entry?.kind !== 'file') continue;
    for (const [name, value] of readValues(path, await entry.content.text()))
      if (names.has(name))
        values.push(JSON.stringify({ [name]: value }), ...listCredentials({ [name]: value }));
  }
  return toMaskedEntries('file', values);
}

const listSensitiveNames = ({ name, text }: ConfigFile): string[] =>
  name.endsWith('.json')
    ? findJsonBlocks(text, 'variable')
        .flatMap((block) => Object.entries(block))
        .filter(([, body]) => [body].flat().some((one) => isObject(one) && String(one.sensitive) === 'true'))
        .map(([variable]) => variable)
    : findSensitiveVariables(text);

function readValues(path: string, text: string): [name: string, value: unknown][] {
  if (path.endsWith('.json')) {
    const values = parseJson(text.replace(/^\uFEFF/, ''));
    return isObject(values) ? Object.entries(values) : [];
  }
  return findAttributeStrings(text).map(({ attribute, key, written, isHeredoc }) => {
    const value = isHeredoc ? written : unescapeHcl(written);
    return [attribute, key === attribute ? value : { [key]: value }];
  });
}
