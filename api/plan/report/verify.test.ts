import { generateKeyPairSync } from 'node:crypto';
import { describe, expect, it } from 'vitest';
import { createSigner, parsePemPublicKeys, toPemPublicKey } from '../../core/signature.js';
import type { SignedFile, SignedReportFiles } from './stored.js';
import { digestElement, digestOfReport, verifyReportFiles } from './verify.js';

const signer = createSigner(Buffer.alloc(32, 1));
const key = toPemPublicKey(signer.publicKey);
const otherKey = toPemPublicKey(createSigner(Buffer.alloc(32, 2)).publicKey);

const sign = (text: string): SignedFile => ({
  content: Buffer.from(text),
  signature: signer.signBytes(Buffer.from(text)),
});

function signedReport(name: string): SignedReportFiles {
  const json = JSON.stringify({ type: 'drover.report/v1', keyId: key.id, execution: { name } });
  return { json: sign(json), html: sign(digestElement(digestOfReport(json))) };
}

describe('verifying a report', () => {
  it('accepts the files with any of the trusted keys [O7.3]', () => {
    expect(verifyReportFiles(signedReport('a'), [otherKey, key])).toMatchObject({
      kind: 'authentic',
      keyId: key.id,
    });
  });

  it('rejects a change of any one byte of a file or a signature [O7.3]', () => {
    const files = signedReport('a');
    for (const bytes of [
      files.json.content,
      files.json.signature,
      files.html.content,
      files.html.signature,
    ]) {
      for (const [index, byte] of bytes.entries()) {
        bytes[index] = byte ^ 1;
        expect(verifyReportFiles(files, [key]).kind).toBe('notAuthentic');
        bytes[index] = byte;
      }
    }
  });

  it('rejects signed files that were swapped, come from two reports, or lost part of a signature [O7.3]', () => {
    const { json, html } = signedReport('a');
    const problemsOf = (files: SignedReportFiles): unknown =>
      ({ problems: [], ...verifyReportFiles(files, [key]) }).problems;
    expect(problemsOf({ json, html: signedReport('b').html })).toEqual([
      expect.stringContaining('belongs to another report'),
    ]);
    expect(problemsOf({ json: html, html: json })).toEqual([
      expect.stringContaining('is not a report of type'),
    ]);
    expect(problemsOf({ json, html: { ...html, signature: Buffer.alloc(0) } })).toEqual([
      expect.stringContaining('report.html does not match'),
    ]);
  });

  it('names the key that is missing [O7.3]', () => {
    const named = expect.stringContaining(
      `names key ${key.id}, which is not among the trusted keys (${otherKey.id})`,
    ) as string;
    expect(verifyReportFiles(signedReport('a'), [otherKey])).toEqual({
      kind: 'notAuthentic',
      problems: [named, named],
    });
  });

  it('reads every Ed25519 key of a PEM file and nothing else [O7.3]', () => {
    const ec = generateKeyPairSync('ec', { namedCurve: 'P-256' }).publicKey.export({
      type: 'spki',
      format: 'pem',
    });
    const broken = '-----BEGIN PUBLIC KEY-----\nAAAA\n-----END PUBLIC KEY-----';
    expect(
      parsePemPublicKeys(['a comment', key.pem, ec.toString(), broken, otherKey.pem].join('\n')),
    ).toEqual([key, otherKey]);
  });
});
