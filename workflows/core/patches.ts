import { patched } from '@temporalio/workflow';

/**
 * Every change to workflow code that earlier histories lack. Histories contain the IDs, so never rename one, and never
 * move its call. See docs/dev/contributing.md#change-workflow-code.
 */
export const PATCHES = {
  // All systems
  preempts: ['0.3.0', 'A preemption is more than a forced cancel.'],
  'leaves-to-real-run': ['0.3.0', "A drill's clean-up leaves out what a real run needs."],
  'entity-verifies-signals-once': ['0.3.0', 'Copies of a signal in one workflow task are verified once.'],
  'awaits-local-activities': ['0.3.0', 'A workflow waits for its local activities before it ends.'],

  // DR plans
  'sealed-answers': ['0.1.0', 'An answer to an approval counts only if the bridge has sealed it.'],
  'wait-lets-go': ['0.1.0', 'A cancel abandons a wait activity.'],
  'run-tells-notes': ['0.1.0', "A run shows workers' notes while they settle a terminated stage."],
  'reminders-bounded': ['0.1.0', 'A paused stage sends a limited number of reminders.'],
  'bound-answers': ['0.3.0', 'An answer counts only in its own round.'],
  'watches-sites': ['0.3.0', 'A stage watches the sites at which it has activities.'],
  'abandons-nested': ['0.3.0', 'An emergency step waits for its nested run only for the grace period.'],
  'parent-cleans-up': ['0.3.0', 'A nested drill leaves its clean-up to its parent.'],
  'rollback-reports-outage': ['0.3.0', 'A rollback reports a target that does not answer.'],
  'rollback-gives-up': ['0.3.0', 'After a forced cancel, a rollback waits for no dead cluster or site.'],
  'terminated-stage-holds-undo': ['0.3.0', 'A terminated stage with effects holds back the rollback.'],
  'repeats-interrupted': ['0.3.0', 'A skip repeats interrupted actions, and a retry keeps their history.'],
  'forced-skip': ['0.3.0', 'A forced skip gives up a running action.'],
  'skips-keep-order': ['0.3.0', 'A skipped action releases its dependents only after its dependencies.'],
  'silent-target-holds-undo': ['0.4.0', 'A run that went past a silent target does not roll back.'],
  'repeated-run-holds-undo': ['0.4.0', 'A run on top of one in effect sends no custom rollback by itself.'],
  'undo-reads-contents': ['0.4.0', 'An undo asks the bridge what other runs have in a Namespace or CRD.'],
  'awaits-release': ['0.4.0', 'An action that is held after the site was off waits, and begins again.'],
  'approvals-bind': ['0.5.0', 'No failure policy lets a run go past an approval that was not given.'],

  // Terraform runs
  'bounds-asks-of-full-hosts': ['0.1.0', 'An operation that waits long for a host continues as new.'],
  'shows-last-deliveries': ['0.1.0', 'A run waits for its final deliveries, so that status shows them.'],
  'hears-task-results': ['0.1.0', 'A stage long-polls for the results of its tasks.'],
  'stops-plans-of-closed-runs': ['0.1.0', 'A workspace stops the plan of a closed run.'],
  'short-child-ids': ['0.2.0', 'The ID of a child workflow is shortened if it is too long.'],
  'reports-pod-problems': ['0.3.0', 'A run reports why its pod does not start.'],
  rechecks: ['0.3.0', 'A run handles the signal `recheck`, and what the bridge then answers.'],
  announces: ['0.3.0', 'A run sends events before it has its turn.'],

  // Placement
  'placement-pause-has-remedy': ['0.2.0', 'A pause reports its remedy.'],
  'placement-explains-outage': [
    '0.2.0',
    'A wait is reported again when the primary cluster fails or returns.',
  ],
  'placement-prompts-until-demoted': ['0.2.0', 'A relocation prompts until its source is demoted.'],
  'placement-drops-abandoned-decision': ['0.2.0', "A deletion drops an abandoned cluster's decision."],
  'drcluster-reports-refused-writes': ['0.2.0', 'A DRCluster reports a write that was refused.'],
  'placement-compares-fields': ['0.3.0', 'No carried message is compared, so `legacy/` is not needed.'],
  'placement-pauses-for-silent-target': ['0.3.0', "Adoption pauses if a move's target does not answer."],
  'placement-adopts-late': ['0.3.0', 'A cluster without a ManifestWork at adoption is adopted later.'],
  'placement-promotes-after-pause': ['0.3.0', 'A failover after a pause promotes the test copy.'],
  'placement-recalls-metro-claims': ['0.3.0', 'A silent source has its claims recalled without VolSync too.'],
  'placement-revert-asks-home': ['0.3.0', "A test's revert first reads the primary cluster."],
  'placement-short-failover': ['0.3.0', 'A failover combines the writes of several steps.'],
  'placement-keeps-abandoned': ['0.3.0', 'A deletion remembers the clusters that it has abandoned.'],
  'placement-checks-copy': ['0.4.0', "A move waits for the peer's copy, and keeps the only whole one."],
  'placement-leaves-lost-source': [
    '0.4.0',
    'A failover does not wait for the last step of a relocation whose source is lost.',
  ],
  'placement-clears-flag-on-reversal': [
    '0.4.0',
    'A failover that has replaced a relocation can be reversed.',
  ],
  'placement-keeps-stopped-source': [
    '0.4.0',
    'An adopted failover that has replaced a relocation is not dropped.',
  ],
  'placement-doubts-late-failover': [
    '0.4.0',
    'A failover that could not start in an outage waits for the user after it.',
  ],
  'placement-deletion-asks-home': [
    '0.4.0',
    'A deletion first reads the primary, and lets it be failed over.',
  ],
  'placement-leaves-stopped-volumes': ['0.4.0', 'A deletion leaves the VRGs of an abandoned relocation.'],
  'placement-names-unpromoted': ['0.4.0', 'A failover reports why its target does not promote its volumes.'],
  'placement-resumes-after-retain': ['0.4.0', 'An adopted failover whose F4 is written resumes at F5.'],
  'placement-records-fence-first': [
    '0.4.0',
    'An adopted plan is recorded before its decisions are restored.',
  ],
  'placement-resumes-turned': ['0.4.0', 'A reversed relocation resumes without the gate of R3.'],
  'placement-cleans-up-first': ['0.4.0', 'A relocation to the primary waits for an abandoned cleanup.'],
  'placement-demotes-abandoned': [
    '0.4.0',
    'An abandoned cluster is demoted although a failback was waiting for it.',
  ],
  'placement-holds-late-deletion': [
    '0.4.0',
    'A deletion that arrives during a read waits for the primary too.',
  ],
  'placement-ignores-cleared-flag': [
    '0.4.0',
    'An adoption begins no relocation for a flag that was just cleared.',
  ],
  'placement-refuses-stopped-home': [
    '0.4.0',
    'A stopped application is not moved to the cluster that it has left.',
  ],
  'placement-spares-detached': ['0.4.0', 'Nothing is repaired on an abandoned cluster that was detached.'],
  'placement-holds-known-loss': ['0.5.0', 'An old copy, or none, holds a failover like an incomplete one.'],
  'placement-holds-stale-request': [
    '0.5.0',
    'A move that has waited, or that an apply repeats, needs a new request.',
  ],
  'placement-keeps-idle-copy': ['0.5.0', "A failover to the primary leaves the peer's copy as it is."],
  'placement-guards-last-copy': [
    '0.5.0',
    'Every deletion asks the primary first, and abandoning the last copy needs an accepted loss.',
  ],

  // Hub migration
  'migration-reports-every-block': ['0.2.0', 'Every change in why a send fails is reported.'],
} as const satisfies Record<string, readonly [firstRelease: string, purpose: string]>;

export type PatchId = keyof typeof PATCHES;

/** False only while replaying a history that passed this point without the patch. */
export const isPatched = (id: PatchId): boolean => patched(id);
