/** Generates the license notices of the shipped packages, both bundled and external. */
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import type { InstalledPackage } from './packages.js';

const LICENSE_FILE = /^(licen[cs]e|notice|copying)/i;

/** Returns one text with the license of each package. Packages with identical text share an entry. */
export function renderThirdPartyNotices(root: string, packages: readonly InstalledPackage[]): string {
  const byText = new Map<string, string[]>();
  for (const one of packages) {
    const text = readLicense(root, one);
    byText.set(text, [...(byText.get(text) ?? []), `${one.name} ${one.version}`]);
  }
  const parts = [...byText].map(([text, names]) => `${names.sort().join(', ')}\n\n${text}`);
  return ['Drover contains these packages, under these licenses:', ...parts.sort()].join(
    `\n\n${'-'.repeat(80)}\n\n`,
  );
}

function readLicense(root: string, { path }: InstalledPackage): string {
  const folder = join(root, path);
  const files = readdirSync(folder, { withFileTypes: true }).filter(
    (entry) => entry.isFile() && LICENSE_FILE.test(entry.name),
  );
  const texts = files.map(({ name }) => readFileSync(join(folder, name), 'utf8').trim());
  if (texts.length > 0) return texts.join('\n\n');
  const { license, author } = JSON.parse(readFileSync(join(folder, 'package.json'), 'utf8')) as {
    license?: string;
    author?: string | { name?: string };
  };
  const by = typeof author === 'string' ? author : author?.name;
  return [`License: ${license ?? 'not stated'}`, ...(by === undefined ? [] : [`Author: ${by}`])].join('\n');
}
