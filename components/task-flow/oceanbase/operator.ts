/** The kinds of OceanBase's ob-operator, implemented with task flows. See docs/operator-kit/oceanbase.md. */
import { defineOperator, defineRescue } from 'drover/operator';
import { cluster } from './cluster/definition.js';
import { Database } from './database/client.js';
import { API } from './kinds/shared.js';
import { operation } from './operation/definition.js';
import { parameter } from './parameter.js';
import { server } from './server/definition.js';
import { tenant } from './tenant/definition.js';
import { zone } from './zone/definition.js';

export default defineOperator({
  name: 'oceanbase',
  definitions: [cluster, zone, server, parameter, tenant, operation],
  rescue: defineRescue({ ...API, kind: 'OBResourceRescue' }),
  peers: [Database],
  replaces: {
    lease: { namespace: 'oceanbase-system', name: 'operator.oceanbase.com' },
    ownerLabel: 'ref-uid',
    protectionFinalizer: 'finalizers.oceanbase.com/ignore-deletion',
  },
});
