import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { parsePemPublicKeys } from '../../api/core/signature.js';
import { unpackReport } from '../../api/plan/report/stored.js';
import { verifyReportFiles } from '../../api/plan/report/verify.js';
import { readJson, releasesWith } from './releases.js';

describe.each(releasesWith('report'))('the signed report of release $name', ({ folder }) => {
  const read = (name: string) => readFileSync(join(folder, 'report', name));
  const readSigned = (name: string) => ({ content: read(name), signature: read(`${name}.sig`) });
  const files = { json: readSigned('report.json'), html: readSigned('report.html') };

  it('verifies with the published key', () => {
    expect(verifyReportFiles(files, parsePemPublicKeys(read('public-key.pem').toString()))).toMatchObject({
      kind: 'authentic',
      report: readJson<object>(folder, 'report', 'report.json'),
    });
  });

  it('unpacks from its DRReport', () => {
    expect(unpackReport(readJson(folder, 'report', 'drreport.json'))).toEqual(files);
  });
});
