/** Procedures that would do harm if they did not do what their page claims. They run without substitutions. */
import type { Walkthrough, WalkthroughStep } from '../../../scripts/manual/blocks.js';

/** `sh -e` ignores a command that is negated with `!`. */
const mustFail = (command: string): string => `if ${command}; then exit 1; fi`;

const readTrafficChanges = (port: number): string =>
  `node -e "fetch('http://127.0.0.1:${port}/effects').then((answer) => answer.text()).then(console.log)"`;
const READ_PRODUCTION = `{
  kubectl get -n shop configmap/shop-endpoints subscriptions.apps.clusternet.io/shop -o jsonpath='{.items[*].data}{.items[*].spec}'
  ${readTrafficChanges(8088)}
}`;
const PRODUCTION_IS_UNCHANGED = `${READ_PRODUCTION} | diff production.txt -`;

/** They follow the steps that set up the shop and its traffic manager. */
export const DRILL_STEPS: WalkthroughStep[] = [
  {
    begins: 'drover drill shop-failover',
    before: `node dist/programs/traffic-manager.js --port 8089 &
kubectl apply -f examples/drill/00-setup.yaml -f examples/drill/10-plan.yaml
kubectl -n shop wait --for=condition=Ready drplan/shop-failover --timeout 60s
${READ_PRODUCTION} > production.txt
grep db.site-a production.txt`,
    shows: [/database: db\.site-b/],
    after: `${readTrafficChanges(8089)} | grep site-b\n${PRODUCTION_IS_UNCHANGED}`,
  },
  {
    begins: 'drover clean-up rehearsal',
    after: `test -z "$(kubectl get configmap shop-endpoints -n shop-drill --ignore-not-found)"
${mustFail('drover drill shop-switchover -n shop 2> refusal.txt')}
grep spec.drill refusal.txt
${PRODUCTION_IS_UNCHANGED}`,
  },
];

export const ENCRYPTED_BACKUP: Walkthrough = {
  page: 'docs/operate/backup.md',
  tools: ['age'],
  steps: [
    { begins: 'age-keygen', before: 'drover up\nkubectl apply -f examples/minimal/plan.yaml' },
    {
      begins: 'drover backup',
      after: `head -n 1 drover.tar.age | grep age-encryption.org
${mustFail('grep -e manifest.json -e say-hello drover.tar.age')}
${mustFail('drover backup plain.tar --with-secrets')}`,
    },
    {
      begins: '(umask 077',
      after: `ls -l drover.tar | grep -e '^-rw-------'
kubectl delete drplan hello
drover restore drover.tar --merge --yes
kubectl get drplan hello`,
    },
  ],
};
