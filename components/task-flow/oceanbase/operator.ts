/** The kinds of OceanBase's ob-operator, implemented with task flows. See docs/operator-kit/oceanbase.md. */
import { defineOperator, defineRescue, resourceType } from 'drover/operator';
import { backup } from './backup/definition.js';
import { backupPolicy } from './backup-policy/definition.js';
import { cluster } from './cluster/definition.js';
import { Database } from './database/client.js';
import { API } from './kinds/shared.js';
import { operation } from './operation/definition.js';
import { parameter } from './parameter.js';
import { restore } from './restore/definition.js';
import { server } from './server/definition.js';
import { tenant } from './tenant/definition.js';
import { zone } from './zone/definition.js';

const API_VERSION = `${API.group}/${API.version}`;

/** ob-operator's other kinds. */
const UNSERVED = [
  {
    type: resourceType(API_VERSION, 'OBClusterOperation'),
    advice: 'change the spec of the OBCluster instead',
  },
  { type: resourceType(API_VERSION, 'OBTenantVariable'), advice: 'run SET GLOBAL in the tenant instead' },
];

export default defineOperator({
  name: 'oceanbase',
  definitions: [cluster, zone, server, parameter, tenant, operation, backupPolicy, backup, restore],
  rescue: defineRescue({ ...API, kind: 'OBResourceRescue' }),
  peers: [Database],
  unserved: UNSERVED,
  replaces: {
    lease: { namespace: 'oceanbase-system', name: 'operator.oceanbase.com' },
    ownerLabel: 'ref-uid',
    protectionFinalizer: 'finalizers.oceanbase.com/ignore-deletion',
  },
});
