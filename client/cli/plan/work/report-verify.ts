/** `drover report key` and `drover report verify` (O7.3). */
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { errorMessage } from '../../../../api/core/errors.js';
import { parsePemPublicKeys, type PemPublicKey } from '../../../../api/core/signature.js';
import {
  REPORT_KEYS_CONFIG_MAP,
  reportFileName,
  type ReportFormat,
} from '../../../../api/plan/report/names.js';
import type { SignedFile } from '../../../../api/plan/report/stored.js';
import { verifyReportFiles, type ReportVerdict } from '../../../../api/plan/report/verify.js';
import { ownNamespace } from '../../../../kube/own-namespace.js';
import { CliError } from '../../core/cli-error.js';
import type { CommandContext } from '../../core/context.js';
import { EXIT } from '../../core/exit-codes.js';
import { fieldLines } from '../../core/render/fields.js';
import { oneLine } from '../../core/render/text.js';

export interface ReportKeyOptions {
  id?: string;
  systemNamespace?: string;
}

export interface ReportVerifyOptions {
  key?: string;
  systemNamespace?: string;
}

export async function runReportKey(context: CommandContext, options: ReportKeyOptions): Promise<number> {
  const published = await readPublishedKeys(context, options);
  const keys = published.filter(({ id }) => options.id === undefined || id === options.id);
  if (keys.length === 0)
    throw new CliError(
      `--id is "${oneLine(options.id ?? '')}"; the published keys are ${published.map(({ id }) => id).join(', ')}`,
    );
  for (const { id, pem } of keys) context.terminal.out(`Drover report key ${id}\n${pem.trimEnd()}`);
  return EXIT.ok;
}

async function readPublishedKeys(
  context: CommandContext,
  { systemNamespace }: { systemNamespace?: string },
): Promise<PemPublicKey[]> {
  const { kube } = await context.openCluster();
  const namespace = await ownNamespace(
    systemNamespace ?? (context.environment.env['DROVER_NAMESPACE'] || undefined),
  );
  const key = { apiVersion: 'v1', kind: 'ConfigMap', namespace, name: REPORT_KEYS_CONFIG_MAP };
  const found = await kube.get<{ data?: Record<string, string> }>(key);
  const keys = Object.values(found?.data ?? {}).flatMap(parsePemPublicKeys);
  if (keys.length > 0) return keys;
  throw new CliError(`ConfigMap ${namespace}/${REPORT_KEYS_CONFIG_MAP} does not exist or has no public key`, {
    hints: [
      'the bridge publishes a key with the first report; set spec.report on a plan and run it',
      'if Drover is installed in another namespace, pass --system-namespace NAME',
    ],
  });
}

async function readKeyFile(path: string): Promise<PemPublicKey[]> {
  const text = await readFile(path, 'utf8').catch((error: unknown) => {
    throw new CliError(`cannot read --key ${path}: ${errorMessage(error)}`, { cause: error });
  });
  const keys = parsePemPublicKeys(text);
  if (keys.length > 0) return keys;
  throw new CliError(`--key ${path} has no Ed25519 public key in PEM format`, {
    hints: ['"report key" prints the keys of an installation'],
  });
}

export async function runReportVerify(
  context: CommandContext,
  dir: string,
  options: ReportVerifyOptions,
): Promise<number> {
  const keys =
    options.key === undefined ? await readPublishedKeys(context, options) : await readKeyFile(options.key);
  const verdict = await verifyDirectory(dir, keys);
  const { out, outStyle: style } = context.terminal;
  if (verdict.kind === 'notAuthentic') {
    out(`${style.sign('Failed')} the report in ${dir} is ${style.bad('not authentic')}`);
    for (const problem of verdict.problems) out(`  ${problem}`);
    return EXIT.invalid;
  }
  const { execution, result } = verdict.report;
  out(`${style.sign('Succeeded')} the report in ${dir} is ${style.good('authentic')}`);
  const fields = [
    ['Execution', oneLine(`${execution.namespace}/${execution.name} of plan ${execution.plan}`)],
    [
      'Result',
      oneLine(`${execution.runMode} ${execution.operation} ${result.phase} at ${result.completionTime}`),
    ],
    ['Signed by', `key ${verdict.keyId}, from ${options.key ?? "the cluster's published keys"}`],
  ] as const;
  for (const line of fieldLines(fields, style)) out(`  ${line}`);
  return EXIT.ok;
}

async function verifyDirectory(dir: string, keys: readonly PemPublicKey[]): Promise<ReportVerdict> {
  const missing: string[] = [];
  const read = (name: string): Promise<Buffer> =>
    readFile(join(dir, name)).catch((error: NodeJS.ErrnoException) => {
      if (error.code !== 'ENOENT' && error.code !== 'ENOTDIR')
        throw new CliError(`cannot read ${join(dir, name)}: ${error.message}`, { cause: error });
      missing.push(name);
      return Buffer.alloc(0);
    });
  const readSigned = async (format: ReportFormat): Promise<SignedFile> => ({
    content: await read(reportFileName(format)),
    signature: await read(`${reportFileName(format)}.sig`),
  });
  const files = { json: await readSigned('json'), html: await readSigned('html') };
  if (missing.length === 0) return verifyReportFiles(files, keys);
  if (missing.includes('report.json') && missing.includes('report.html'))
    throw new CliError(`${dir} is not a directory with report.json and report.html`, {
      hints: ['name the directory that "report get" wrote'],
    });
  return { kind: 'notAuthentic', problems: missing.map((name) => `${name} is missing`) };
}
