import { PLURALS, type Kind } from '../../../../api/core/group.js';
import { parseDuration } from '../../../../api/core/duration.js';
import { checkName } from '../../../../api/plan/validate/names.js';
import { usageError } from '../../core/cli-error.js';
import type { ClusterConnection } from '../../core/cluster.js';
import type { CommandContext } from '../../core/context.js';
import { EXIT } from '../../core/exit-codes.js';
import { type ImportedObject, importObjects } from '../import/convert.js';
import type { ImportEffect } from '../import/finding.js';
import { rewriteFiles, writeConverted } from '../import/write.js';
import { loadExternalObjects } from '../manifests/load-external-objects.js';
import { isDrObject, selectDroverObjects } from '../manifests/objects.js';
import { parseManifests } from '../manifests/parse.js';
import { readManifestSources, type SourceText } from '../manifests/sources.js';
import { NO_EXTERNAL_OBJECTS, type ExternalObjects } from '../manifests/external-objects.js';
import { asList, printValue } from '../../core/output.js';
import type { OutputFormat } from '../../core/output-format.js';
import { truncateToWidth, oneLine } from '../../core/render/text.js';
import type { Style } from '../../core/render/style.js';
import { listObjects, getSingularKindName } from '../resources.js';

/** Options of `drover import`. */
export interface ImportOptions {
  cluster?: boolean;
  allNamespaces?: boolean;
  to?: string;
  write?: boolean;
  serviceAccount?: string;
  jobTimeout?: string;
  dropStoredDefaults?: boolean;
  output?: OutputFormat;
}

/** Reads and converts bcs-drplan-controller objects. Exits with code 1 if one would be rejected. */
export async function runImportCommand(
  context: CommandContext,
  paths: readonly string[],
  options: ImportOptions,
): Promise<number> {
  validateOptions(paths, options);
  const { terminal } = context;
  const cluster = options.cluster === true ? await context.openCluster() : undefined;
  const { texts, faults, namespace } =
    cluster !== undefined
      ? await readCluster(cluster, options.allNamespaces === true)
      : {
          ...(await readManifestSources(paths)),
          namespace: context.options.namespace ?? 'default',
        };
  const files = texts.map(parseManifests);
  const picked = selectDroverObjects(
    files.flatMap((file) => file.objects),
    namespace,
  );
  // bcs-drplan-controller has no other kinds.
  const objects = picked.objects.filter(isDrObject);
  const unreadable = [...faults, ...files.flatMap((file) => file.faults)];
  const external: ExternalObjects =
    cluster === undefined ? NO_EXTERNAL_OBJECTS : await loadExternalObjects(cluster.kube, objects);
  const imported = importObjects(objects, options, external);
  const written = options.to === undefined ? [] : await writeConverted(options.to, imported);
  if (options.write === true) {
    // Rewriting a file would drop the parts that could not be parsed.
    const parsedFiles = files.filter((file) => file.faults.length === 0);
    written.push(...(await rewriteFiles(parsedFiles, imported)));
  }
  const findings = imported.flatMap((object) => object.findings);
  const countEffect = (effect: ImportEffect): number =>
    findings.filter((finding) => finding.effect === effect).length;
  if (options.output === undefined) {
    const { outStyle: style } = terminal;
    for (const { file, line, column, message } of unreadable) {
      terminal.out(`${style.bad('unreadable')} ${oneLine(file)}:${line}:${column}: ${oneLine(message)}`);
    }
    for (const line of imported.flatMap((object) => formatFindings(object, style))) terminal.out(line);
    for (const file of written) terminal.note(`wrote ${file}`);
    terminal.note(
      `${imported.length} objects: ${countEffect('blocked')} refused, ${countEffect('differs')} different, ${countEffect('changed')} ${written.length > 0 ? 'converted' : 'to convert'}, ${countEffect('note')} notes`,
    );
  } else {
    await printValue(
      terminal,
      {
        objects: imported.map(({ source, findings: found, converted }) => ({
          kind: source.kind,
          namespace: source.namespace,
          name: source.name,
          file: source.source.file,
          line: source.source.locate('').line,
          findings: found,
          ...(converted !== undefined && { converted }),
        })),
        faults: unreadable,
        written,
      },
      options.output,
    );
  }
  return countEffect('blocked') > 0 || unreadable.length > 0 ? EXIT.invalid : EXIT.ok;
}

function validateOptions(paths: readonly string[], options: ImportOptions): void {
  if ((options.cluster === true) === paths.length > 0) {
    throw usageError('specify either files or --cluster', 'import plans/', 'import --cluster -n NAMESPACE');
  }
  if (options.write === true && (options.cluster === true || paths.includes('-'))) {
    throw usageError(
      '--write edits files in place, so it cannot be used with --cluster or standard input',
      'write to a directory with --to DIR',
    );
  }
  const { jobTimeout, serviceAccount } = options;
  if (jobTimeout !== undefined && parseDuration(jobTimeout) === undefined) {
    throw usageError(
      `--job-timeout ${jobTimeout} is not a valid duration`,
      'use a value such as 90s, 30m or 2h',
    );
  }
  const [problem] = checkName(serviceAccount, '--service-account', 'subdomain');
  if (problem !== undefined) throw usageError(`${problem.path} ${problem.message}`);
}

/** Serializes the cluster's objects as source texts, so they are parsed like files. */
async function readCluster(
  { kube, namespace, context: name }: ClusterConnection,
  allNamespaces: boolean,
): Promise<{ texts: SourceText[]; faults: []; namespace: string }> {
  const lists = await Promise.all(
    (Object.keys(PLURALS) as Kind[]).map((kind) =>
      listObjects(kube, kind, allNamespaces ? undefined : namespace),
    ),
  );
  const texts = lists.flat().map((object) => ({
    file: `${name}/${object.metadata.namespace}/${object.kind}/${object.metadata.name}`,
    text: JSON.stringify(asList([object])),
  }));
  return { texts, faults: [], namespace };
}

const EFFECT_LABELS: Record<ImportEffect, string> = {
  blocked: 'refused  ',
  differs: 'different',
  changed: 'convert  ',
  note: 'note     ',
};

function formatFindings({ source, findings }: ImportedObject, style: Style): string[] {
  if (findings.length === 0) return [];
  const tones: Record<ImportEffect, (text: string) => string> = {
    blocked: style.bad,
    differs: style.warn,
    changed: style.good,
    note: style.dim,
  };
  const where = `${oneLine(source.source.file)}:${source.source.locate('').line}`;
  const title = `${getSingularKindName(source.kind)} ${truncateToWidth(oneLine(`${source.namespace}/${source.name}`), 200)}`;
  return [
    `${style.bold(title)} ${style.dim(where)}`,
    ...findings.map(
      ({ effect, code, path, message }) =>
        `  ${tones[effect](EFFECT_LABELS[effect])} ${code} ${truncateToWidth(oneLine(`${path}: ${message}`), 800)}`,
    ),
  ];
}
