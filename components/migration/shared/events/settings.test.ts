import { expect, it } from 'vitest';
import { httpConfigSchema } from './http-channel.js';
import { kafkaConfigSchema } from './kafka-channel.js';

const REFUSED = [expect.stringMatching(/^tls: is required unless/)];

it.each([
  [{ host: '0.0.0.0' }, REFUSED],
  [{ host: '::' }, REFUSED],
  [{ host: '0.0.0.0', tls: { cert: 'tls.crt', key: 'tls.key' } }, undefined],
  [{ host: '0.0.0.0', tls: false }, undefined],
  [{}, undefined],
])('the HTTP listener %j needs TLS beyond loopback [M9.14]', (fields, problems) => {
  const { error } = httpConfigSchema.safeParse({ port: 8443, peers: {}, ...fields });
  expect(error?.issues.map(({ path, message }) => `${path.join()}: ${message}`)).toEqual(problems);
});

it.each([
  [{ brokers: ['127.0.0.1:9092', 'kafka.example.invalid:9092'] }, REFUSED],
  [{ brokers: ['kafka.example.invalid:443'], tls: {} }, undefined],
  [{ brokers: ['kafka.example.invalid:9092'], tls: false }, undefined],
  [{ brokers: ['localhost:9092', '[::1]:9092'] }, undefined],
])('the Kafka connection %j needs TLS beyond loopback [M9.14]', (config, problems) => {
  const { error } = kafkaConfigSchema.safeParse(config);
  expect(error?.issues.map(({ path, message }) => `${path.join()}: ${message}`)).toEqual(problems);
});
