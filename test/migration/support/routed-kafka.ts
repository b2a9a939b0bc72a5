/**
 * A Kafka like Global Hub's: a real broker that compresses with snappy and enforces ACLs, behind a proxy that routes TLS
 * connections by their server name, as an OpenShift Route does. It has a listener for mutual TLS and one for SCRAM.
 */
import { existsSync } from 'node:fs';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import {
  AclOperations,
  AclPermissionTypes,
  Admin,
  ResourcePatternTypes,
  ResourceTypes,
} from '@platformatic/kafka';
import { findOnPath } from '../../../local/binaries/lookup.js';
import { CertificateAuthority } from '../../../local/control-plane/certificates.js';
import { ensureTopics, prepareKafka } from '../../../local/hubs/kafka.js';
import { choosePorts, isPortFree } from '../../../local/network/ports.js';
import { startDetached, stopProcess } from '../../../local/processes/processes.js';
import { canInstallPackages, installWithoutServices } from '../../support/debian-packages.js';
import { poll } from '../../support/poll.js';

export type RoutedKafka = Awaited<ReturnType<typeof startRoutedKafka>>;

/** An ACL as a Strimzi KafkaUser has it. */
export interface StrimziAcl {
  resource: { type: 'topic' | 'group'; name: string; patternType?: 'literal' | 'prefix' };
  operations: ('Describe' | 'Read' | 'Write')[];
}

/** The only name that resolves to loopback everywhere. */
const BROKER_HOST = 'localhost';
export const SCRAM_USER = {
  mechanism: 'SCRAM-SHA-512',
  username: 'drover-gateway',
  password: 'correct-horse',
};
const PORT_NAMES = [
  'kafka',
  'kafkaController',
  'tls',
  'scram',
  'tlsRoute',
  'scramRoute',
  'fallback',
] as const;
type Ports = Record<(typeof PORT_NAMES)[number], number>;

async function ensureHaproxy(): Promise<string> {
  const debian = '/usr/sbin/haproxy';
  const found = await findOnPath('haproxy', process.env);
  if (found !== undefined || existsSync(debian)) return found ?? debian;
  if (!(await canInstallPackages()))
    throw new Error('this test needs HAProxy: "sudo apt-get install --no-install-recommends haproxy"');
  await installWithoutServices(['haproxy']);
  return debian;
}

/** A connection without the broker's name gets the router's own certificate, as on OpenShift. */
const buildProxyConfig = (ports: Ports, routerPem: string): string => `global
  maxconn 200
  nbthread 1
defaults
  mode tcp
  timeout connect 10s
  timeout client 10m
  timeout server 10m
${(['tls', 'scram'] as const)
  .map(
    (listener) => `frontend ${listener}-route
  bind 127.0.0.1:${ports[`${listener}Route`]}
  tcp-request inspect-delay 10s
  tcp-request content accept if { req.ssl_hello_type 1 }
  use_backend ${listener} if { req.ssl_sni -i ${BROKER_HOST} }
  default_backend fallback
backend ${listener}
  server broker 127.0.0.1:${ports[listener]}`,
  )
  .join('\n')}
backend fallback
  server router 127.0.0.1:${ports.fallback}
frontend router
  mode http
  bind 127.0.0.1:${ports.fallback} ssl crt ${routerPem}
`;

const buildBrokerSettings = (ports: Ports, folder: string): Record<string, string> => ({
  listeners: `PLAINTEXT://127.0.0.1:${ports.kafka},CONTROLLER://127.0.0.1:${ports.kafkaController},SSL://127.0.0.1:${ports.tls},SASL_SSL://127.0.0.1:${ports.scram}`,
  'advertised.listeners': `PLAINTEXT://127.0.0.1:${ports.kafka},SSL://${BROKER_HOST}:${ports.tlsRoute},SASL_SSL://${BROKER_HOST}:${ports.scramRoute}`,
  'listener.security.protocol.map': 'PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT,SSL:SSL,SASL_SSL:SASL_SSL',
  'ssl.keystore.type': 'PEM',
  'ssl.keystore.location': join(folder, 'broker.pem'),
  'ssl.truststore.type': 'PEM',
  'ssl.truststore.location': join(folder, 'kafka-ca.crt'),
  'listener.name.ssl.ssl.client.auth': 'required',
  'ssl.principal.mapping.rules': 'RULE:^CN=([^,]*).*$/$1/',
  'sasl.enabled.mechanisms': SCRAM_USER.mechanism,
  'listener.name.sasl_ssl.scram-sha-512.sasl.jaas.config':
    'org.apache.kafka.common.security.scram.ScramLoginModule required;',
  'authorizer.class.name': 'org.apache.kafka.metadata.authorizer.StandardAuthorizer',
  // The plain listener, which only the broker itself and this file use.
  'super.users': 'User:ANONYMOUS',
});

const toKafkaAcls = (user: string, acls: readonly StrimziAcl[]) =>
  acls.flatMap(({ resource, operations }) =>
    operations.map((operation) => ({
      resourceType: resource.type === 'topic' ? ResourceTypes.TOPIC : ResourceTypes.GROUP,
      resourceName: resource.name,
      resourcePatternType: ResourcePatternTypes[resource.patternType === 'prefix' ? 'PREFIXED' : 'LITERAL'],
      principal: `User:${user}`,
      host: '*',
      operation: AclOperations[operation.toUpperCase() as Uppercase<typeof operation>],
      permissionType: AclPermissionTypes.ALLOW,
    })),
  );

export async function startRoutedKafka(folder: string, topics: readonly string[]) {
  const ports = await choosePorts({ names: PORT_NAMES, remembered: {}, keep: () => false });
  const ca = await CertificateAuthority.open(folder, 'kafka-ca');
  const routerCa = await CertificateAuthority.open(folder, 'router-ca');
  for (const [name, issuer] of Object.entries({ broker: ca, router: routerCa })) {
    const hosts = [BROKER_HOST, '127.0.0.1'];
    const { key, cert } = await issuer.issue({ name, commonName: name, hosts, usage: ['server'] });
    await writeFile(join(folder, `${name}.pem`), `${key}\n${cert}`);
  }
  await writeFile(join(folder, 'haproxy.cfg'), buildProxyConfig(ports, join(folder, 'router.pem')));
  const { mechanism, username, password } = SCRAM_USER;
  const commands = {
    haproxy: { command: await ensureHaproxy(), args: ['-db', '-f', join(folder, 'haproxy.cfg')] },
    broker: await prepareKafka({
      folder,
      ports,
      progress: () => undefined,
      settings: buildBrokerSettings(ports, folder),
      formatArgs: ['--add-scram', `${mechanism}=[name=${username},password=${password}]`],
    }),
  };
  const processes = await Promise.all(
    Object.entries(commands).map(([name, command]) =>
      startDetached({ name: 'kafka', ...command, log: join(folder, `${name}.log`) }),
    ),
  );
  const plain = `127.0.0.1:${ports.kafka}`;
  const admin = new Admin({ clientId: 'test', bootstrapBrokers: [plain] });
  const close = async (): Promise<void> => {
    await admin.close();
    await Promise.all(processes.map((record) => stopProcess(record, 0)));
  };
  await poll(
    async () => (await ensureTopics(plain, topics).catch(() => false)) && !(await isPortFree(ports.tlsRoute)),
    Boolean,
    { expected: `the broker and the proxy, whose logs are in ${folder}` },
  ).catch(async (error: unknown) => {
    await close();
    throw error;
  });
  const caFile = join(folder, 'kafka-ca.crt');
  return {
    close,
    otherCaFile: join(folder, 'router-ca.crt'),
    /** Issues a client certificate, and returns the `--kafka-config` that uses it. */
    async mutualTlsConfig(user: string) {
      await ca.issue({ name: user, commonName: user, usage: ['client'] });
      return {
        brokers: [`${BROKER_HOST}:${ports.tlsRoute}`],
        tls: { ca: caFile, cert: join(folder, `${user}.crt`), key: join(folder, `${user}.key`) },
      };
    },
    scramConfig: { brokers: [`${BROKER_HOST}:${ports.scramRoute}`], tls: { ca: caFile }, sasl: SCRAM_USER },
    grant: (user: string, acls: readonly StrimziAcl[]) =>
      admin.createAcls({ creations: toKafkaAcls(user, acls) }),
    revoke: (user: string, acls: readonly StrimziAcl[]) =>
      admin.deleteAcls({ filters: toKafkaAcls(user, acls) }),
  };
}
