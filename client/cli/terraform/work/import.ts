import { statSync } from 'node:fs';
import { mkdir, readdir, readFile, stat, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { stringify } from 'yaml';
import { errorMessage } from '../../../../api/core/errors.js';
import { CliError } from '../../core/cli-error.js';
import type { CommandContext } from '../../core/context.js';
import { EXIT } from '../../core/exit-codes.js';
import { printValue } from '../../core/output.js';
import type { OutputFormat } from '../../core/output-format.js';
import { oneLine } from '../../core/render/text.js';
import { readConfigurationDir } from '../config-folder.js';
import { parseResponseFile, type ResponseObject } from '../import/responses.js';
import type { ImportFinding } from '../import/conversion.js';
import { convertResponses, type ImportResult } from '../import/convert.js';

/** Options of `drover tf import`. */
export interface ImportOptions {
  to?: string;
  configurations?: string;
  serviceAccount?: string;
  jobImage?: string;
  output?: OutputFormat;
}

/** Converts saved API responses. Exits with 1 if required input is missing. */
export async function importTfResponses(
  context: CommandContext,
  paths: readonly string[],
  options: ImportOptions,
): Promise<number> {
  const { answers, unreadable } = await readResponses(paths);
  const converted = convertResponses(answers, {
    namespace: context.options.namespace ?? 'default',
    configurations: await readConfigurations(context, options.configurations),
    ...(options.serviceAccount !== undefined && { serviceAccount: options.serviceAccount }),
    ...(options.jobImage !== undefined && { jobImage: options.jobImage }),
  });
  const written = options.to === undefined ? [] : await writeImportFiles(options.to, converted);
  const findings = [...unreadable, ...converted.findings];
  if (options.output === undefined) printReport(context, { ...converted, findings }, written);
  else {
    const { objects, states } = converted;
    const stateSummaries = states.map(({ workspace, version, bytes }) => ({
      workspace,
      version,
      bytes: bytes.length,
    }));
    await printValue(
      context.terminal,
      { objects, states: stateSummaries, findings, written },
      options.output,
    );
  }
  return findings.some(({ effect }) => effect === 'missing') ? EXIT.invalid : EXIT.ok;
}

async function readResponses(
  paths: readonly string[],
): Promise<{ answers: ResponseObject[]; unreadable: ImportFinding[] }> {
  const answers: ResponseObject[] = [];
  const unreadable: ImportFinding[] = [];
  for (const file of (await Promise.all(paths.map(listInputFiles))).flat()) {
    const found = parseResponseFile({ file, bytes: await readFile(file) });
    if (found === undefined) unreadable.push({ effect: 'missing', about: file, message: 'not valid JSON' });
    else answers.push(...found);
  }
  return { answers, unreadable };
}

async function listInputFiles(path: string): Promise<string[]> {
  try {
    if (!(await stat(path)).isDirectory()) return [path];
    const entries = await readdir(path, { recursive: true, withFileTypes: true });
    return entries
      .filter((entry) => entry.isFile() && /\.(json|tfstate)$/.test(entry.name))
      .map((entry) => join(entry.parentPath, entry.name))
      .sort();
  } catch (error) {
    throw new CliError(`cannot read ${path}: ${errorMessage(error)}`, { cause: error });
  }
}

async function readConfigurations(
  { terminal }: CommandContext,
  folder: string | undefined,
): Promise<Map<string, Record<string, string>>> {
  if (folder === undefined) return new Map();
  const entries = await readdir(folder, { withFileTypes: true }).catch((error: unknown) => {
    throw new CliError(`cannot read --configurations ${folder}: ${errorMessage(error)}`, {
      cause: error,
    });
  });
  const folders = entries.filter(({ name }) =>
    statSync(join(folder, name), { throwIfNoEntry: false })?.isDirectory(),
  );
  return new Map(
    await Promise.all(
      folders.map(
        async ({ name }) =>
          [name, await readConfigurationDir(join(folder, name), (text) => terminal.note(text))] as const,
      ),
    ),
  );
}

/** Writes one file per object and per state version. @returns the paths of the files */
async function writeImportFiles(folder: string, { objects, states }: ImportResult): Promise<string[]> {
  const written: string[] = [];
  const put = async (file: string, content: string | Buffer): Promise<void> => {
    await mkdir(dirname(file), { recursive: true });
    await writeFile(file, content, { flag: 'wx', mode: 0o600 }).catch((error: NodeJS.ErrnoException) => {
      if (error.code !== 'EEXIST') throw error;
      throw new CliError(`${file} already exists and will not be overwritten`, {
        hints: ['choose another directory with --to DIR, or remove the file'],
      });
    });
    written.push(file);
  };
  for (const object of objects) {
    const { kind, metadata } = object;
    await put(
      join(folder, `${kind.toLowerCase()}-${metadata.name}.yaml`),
      stringify(object, { lineWidth: 0, aliasDuplicateObjects: false }),
    );
  }
  for (const { workspace, version, bytes } of states)
    await put(join(folder, 'states', workspace, `${version}.tfstate`), bytes);
  return written;
}

function printReport(
  { terminal, formatCommand }: CommandContext,
  { objects, states, findings }: ImportResult,
  written: readonly string[],
): void {
  const { outStyle: style } = terminal;
  const tones = { missing: style.bad, left: style.warn, note: style.dim };
  for (const { effect, about, message } of findings)
    terminal.out(`${tones[effect](effect.padEnd(7))} ${oneLine(about)}: ${oneLine(message)}`);
  for (const file of written) terminal.note(`wrote ${file}`);
  const count = (effect: ImportFinding['effect']): number =>
    findings.filter((finding) => finding.effect === effect).length;
  terminal.note(
    `${objects.length} objects, ${states.length} states: ${count('missing')} missing, ${count('left')} left out, ${count('note')} notes`,
  );
  if (written.length === 0) return;
  terminal.note(
    'next: kubectl apply -f the directory; then, for each workspace, push its latest state, review a plan and remove planOnly:',
  );
  terminal.note(`  ${formatCommand('tf state push WORKSPACE --file FOLDER/states/WORKSPACE/N.tfstate')}`);
  terminal.note(`  ${formatCommand('tf plan WORKSPACE')}`);
}
