import fc from 'fast-check';
import { expect, it } from 'vitest';
import { redactEchoedValues } from './echo.js';

const SECRET = 'c2VjcmV0'.repeat(200_000);

it('replaces a large value echoed by the API server with its size, and keeps the rest of the message', () => {
  const raw = [...Buffer.from(SECRET.slice(0, 100_000))].map((byte) => `0x${byte.toString(16)}`).join(', ');
  const message = redactEchoedValues(
    `ControllerRevision.apps "large-1" is invalid: data: Invalid value: runtime.RawExtension{Raw:[]uint8{${raw}}, Object:runtime.Object(nil)}: field is immutable`,
  );
  expect(message).toMatch(
    /^ControllerRevision\.apps "large-1" is invalid: data: Invalid value: runtime\.RawExtension\(\d+ characters\): field is immutable$/,
  );
  const quoted = redactEchoedValues(
    `ConfigMap "a" is invalid: [data[k]: Invalid value: "${SECRET}": too long, metadata.name: Invalid value: "A_b": must be lower case]`,
  );
  expect(quoted).toBe(
    `ConfigMap "a" is invalid: [data[k]: Invalid value: (${SECRET.length + 2} characters): too long, metadata.name: Invalid value: "A_b": must be lower case]`,
  );
  expect(redactEchoedValues(`cannot read: {"data": {"k": "${SECRET}`)).toMatch(
    /^cannot read: \(\d+ characters\)$/,
  );
});

it('leaves short messages and lists of errors unchanged', () => {
  const list = Array.from({ length: 10 }, (_, index) => `spec.items[${index}].name: Required value: name it`);
  for (const text of ['not found', `X "y" is invalid: [${list.join(', ')}]`]) {
    expect(redactEchoedValues(text)).toBe(text);
  }
});

it('bounds the length of any message', () => {
  fc.assert(
    fc.property(
      fc.array(fc.oneof(fc.constantFrom('{', '}', '"', '\\', ': ', 'x'.repeat(3000)), fc.string()), {
        maxLength: 60,
      }),
      (parts) => {
        expect(redactEchoedValues(parts.join('')).length).toBeLessThanOrEqual(4100);
      },
    ),
  );
  expect(redactEchoedValues('{'.repeat(3_000_000)).length).toBeLessThan(4100);
});

it.each([
  [
    'the result of a merge patch on a Secret',
    ' "" is invalid: patch: Invalid value: "{\\"data\\":{\\"a\\":\\"c2VjcmV0\\"},\\"x\\":\\"\\\\\\"q\\"}": strict decoding error: unknown field "dta"',
    'the patch does not match the schema: strict decoding error: unknown field "dta"',
  ],
  [
    'the patch result in an error cause',
    'Invalid value: "{\\"data\\":{\\"a\\":\\"c2VjcmV0\\"}}": json: cannot unmarshal bool into Go struct field ObjectMeta.metadata.annotations of type string',
    'json: cannot unmarshal bool into Go struct field ObjectMeta.metadata.annotations of type string',
  ],
  [
    'a strategic merge patch',
    ' "" is invalid: patch: Invalid value: "map[data:map[pin:1234]]": cannot convert int64 to string',
    'the patch does not match the schema: cannot convert int64 to string',
  ],
  [
    'a value in a server-side apply error',
    'failed to create typed patch object (ns/s; /v1, Kind=Secret): .stringData.pin: expected string, got &value.valueUnstructured{Value:1234}',
    'failed to create typed patch object (ns/s; /v1, Kind=Secret): .stringData.pin: expected string, got a value of another type',
  ],
  [
    'a list item without its merge key',
    'map: map[value:hunter2] does not contain declared merge key: name',
    'a list item has no name',
  ],
])('removes %s', (_what, message, clean) => {
  expect(redactEchoedValues(message)).toBe(clean);
});

it('leaves other messages unchanged', () => {
  const message =
    'Service "s" is invalid: spec.ports[0].port: Invalid value: -1: must be between 1 and 65535';
  expect(redactEchoedValues(message)).toBe(message);
});
