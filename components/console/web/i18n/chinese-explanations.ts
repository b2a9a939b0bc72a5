/** The sentences with which view models explain an operation or a choice. `{}` stands for a value, which is kept. */
export const CHINESE_EXPLANATIONS: Readonly<Record<string, string>> = {
  // What is true after a run
  'Execution "{}" has reverted this run.': '执行“{}”已回滚本次执行。',
  'Execution "{}" has moved back since this run.': '本次执行之后，执行“{}”已经切回。',
  'Execution "{}" has continued this run, and shows what is true now.':
    '执行“{}”已接续本次执行，当前状态以它为准。',
  'The run is being cancelled.': '正在取消执行。',
  'The run has no answer from {}, and waits for as long as its steps allow.':
    '{} 没有响应，执行会在各步骤的时限内等待。',
  'The run has no answer from {}, so wait or, if that is lost, continue as an emergency.':
    '{} 没有响应：请等待；如果它已失效，请以紧急模式继续。',
  'Stage "{}" is running, and nothing waits for you.': '阶段“{}”正在运行，无需你处理。',
  'The recovery is done, but {} did not answer, so its steps are owed until it is back and caught up.':
    '恢复已完成，但 {} 没有响应，那里的步骤要等它恢复后补做。',
  'The recovery is done, but it owes steps that failed, so fix their cause and catch up.':
    '恢复已完成，但有步骤失败：请排除原因后补做。',
  'The run has succeeded, but not without the problems that follow.': '执行成功，但存在以下问题。',
  'The owed steps are settled, and nothing is left to do.': '欠下的步骤已处理完毕，无需其他操作。',
  'The run has succeeded, and nothing is left to do.': '执行成功，无需其他操作。',
  'The run was cancelled with changes in place, so continue it or revert it.':
    '执行已取消，但已有更改生效：请继续执行或回滚。',
  'The run was cancelled, and has left no change.': '执行已取消，没有留下任何更改。',
  'The run failed at "{}" with changes in place, so fix the cause and continue it, or revert it.':
    '执行在“{}”失败，且已有更改生效：请排除原因后继续执行，或者回滚。',
  'The run failed at "{}" and has left no change, so fix the cause and run it again.':
    '执行在“{}”失败，没有留下任何更改：请排除原因后再次执行。',

  // Moving applications
  'The old one is stopped first, and nothing is lost.': '先停止原站点，不会丢失数据。',
  'The old site need not answer.': '不要求原站点响应。',
  'Writes that the new one lacks are lost.': '新站点尚未收到的写入将会丢失。',
  'It moves to {}.': '切换到 {}。',
  'Its unfinished move to {} goes on.': '继续未完成的切换，目标为 {}。',
  'Its planned move to {} is stopped, and goes on as an emergency.':
    '停止前往 {} 的计划内切换，并以紧急模式继续。',
  'It is at {} already.': '已经在 {}。',
  'Its unfinished move is an emergency move, so choose that mode to finish it.':
    '未完成的切换是紧急切换，请选择紧急模式来完成它。',
  'It is moving to {}.': '正在切换到 {}。',
  'It is moving already.': '正在切换。',
  'Its other site, {}, does not answer.': '它的另一个站点 {} 没有响应。',
  'Only an emergency move can leave {}, which does not answer.': '{} 没有响应，因此只能紧急切换。',
  'Its sites have not been checked lately, so check them first.': '它的站点最近未经检查，请先检查。',
  'A planned move is refused for this gap: {}': '计划内切换会因此缺口被拒绝：{}',
  'Its approval asks for values, so answer it on the page of its run.':
    '它的审批需要填写取值，请在其执行页面上处理。',
  'Both of its sites are read now.': '立即读取它的两个站点。',
  'You need the verb {} on {}.': '你需要 {} 权限，资源为 {}。',
  '{} has the data up to {} ({} old, RPO {}), and newer writes may be lost':
    '{} 的数据截至 {} （延迟 {}，RPO {}），之后的写入可能丢失',
  '{} has the data up to {} ({} old), and newer writes may be lost':
    '{} 的数据截至 {} （延迟 {}），之后的写入可能丢失',
  'the age of the data at {} is unknown ({})': '{} 的数据延迟未知（{}）',

  // Starting a plan
  'What the last run wrote is read again now.': '立即重新读取上次执行写入的内容。',
  'The plan runs now and changes its real targets.': '预案立即执行，并修改真实目标。',
  'The plan runs inside its fence and then undoes its changes.': '预案在隔离范围内执行，随后撤销所做的修改。',
  'Every action is checked by dry run, and nothing is changed.': '以试运行方式检查每个动作，不做任何修改。',
  'Actions use their emergency settings, and failed readiness checks do not stop it.':
    '动作使用紧急设置，就绪检查失败也不会阻止执行。',
  'The plan runs after another user has approved it.': '预案在另一位用户批准后执行。',
  'Name at least one user or group, separated by commas.': '请至少指定一个用户或组，以逗号分隔。',
  'Both sites are available.': '两个站点均可用。',
  'The user who proposes the run may approve it.': '提议人可以自己批准。',
  'Execution "{}" is stopped and undoes nothing, and what it has sent may still take effect.':
    '执行“{}”将被停止且不做任何撤销，它已发出的请求仍可能生效。',
  'The plan then runs from its first action.': '随后预案从第一个动作开始执行。',
  'Runs the install hooks.': '运行安装钩子。',
  'Runs the upgrade hooks.': '运行升级钩子。',
  'Deletes the Clusternet objects of the plan, and runs the delete hooks and the actions for this mode.':
    '删除预案的 Clusternet 对象，并运行删除钩子和此模式的动作。',
  'Admission names what it skips.': '准入检查会列出被跳过的动作。',
  'Runs the plan forward with the rollback hooks.': '带回滚钩子正向执行预案。',
  'It undoes no earlier run.': '它不会撤销先前的执行。',
  'The readiness checks run now.': '立即运行就绪检查。',
  'Nothing is changed.': '不做任何修改。',
  'The plan was executed by "{}" and has not been reverted.': '预案已由“{}”执行，且尚未回滚。',
  'The plan was executed and has not been reverted.': '预案已执行，且尚未回滚。',
  'Run it again anyway.': '仍然再次执行。',
  'Note that {}.': '注意：{}。',

  // Steering a run
  'The run starts as soon as it has all approvals.': '获得全部批准后立即开始执行。',
  'The run continues as soon as this action has all approvals.': '此动作获得全部批准后，执行立即继续。',
  'The run never starts.': '执行不会开始。',
  'This action fails.': '此动作将失败。',
  'One rejection is final.': '一次驳回即为最终结果。',
  'Running actions finish, and no further action starts until the run is resumed.':
    '正在运行的动作会完成；恢复之前不再启动新的动作。',
  'The run continues with its next actions.': '执行从后续动作继续。',
  'The failed actions run again.': '重新运行失败的动作。',
  'The run continues without the failed actions, and what they changed is not undone.':
    '跳过失败的动作并继续，它们已做的修改不会被撤销。',
  'Actions that they interrupted run again.': '被它们中断的动作会重新运行。',
  'The failure becomes final and can no longer be retried.': '失败成为最终结果，不能再重试。',
  'Completed actions are not undone.': '已完成的动作不会被撤销。',
  'The drill undoes its changes now, without waiting for the end of the hold.':
    '演练立即撤销所做的修改，不等待保留期结束。',
  'The new values apply only to this workflow.': '新的取值只用于此工作流。',
  'Other workflows and later stages keep the old ones.': '其他工作流和后续阶段仍使用原值。',
  'Keep the finished actions of the nested plan.': '保留嵌套预案中已完成的动作。',
  'Otherwise all of it runs again.': '否则它将全部重新运行。',
  'Action "{}" may have taken effect with the old parameters, and an undo covers only the last attempt.':
    '动作“{}”可能已按原参数生效，而撤销只覆盖最后一次尝试。',
  'The failed actions run again with new values.': '以新的取值重新运行失败的动作。',
  'The run continues although "{}" has not finished waiting.': '尽管“{}”尚未等待结束，执行仍然继续。',
  'The run goes on without this action.': '放弃此动作并继续执行。',
  'Its effect is unknown, and it may still take effect later.': '它的结果未知，之后仍可能生效。',
  'The run leaves this action out.': '执行将略过此动作。',

  // Cancelling and continuing
  'The run stops.': '执行停止。',
  'Completed actions are not undone until the run is reverted.': '回滚之前，已完成的动作不会被撤销。',
  'A rollback in progress stops too, and finally stages are skipped.':
    '正在进行的自动回滚也会停止，finally 阶段将被跳过。',
  'The run ends without its workers and fails.': '执行不经 worker 直接结束，结果为失败。',
  'Actions in progress are located and stopped, and the plan is unlocked.':
    '进行中的动作会被找到并停止，预案随后解锁。',
  'Use this only if its Temporal is permanently lost, because the run otherwise continues there.':
    '仅在其 Temporal 永久丢失时使用，否则执行会在那里继续。',
  'Its actions are not stopped.': '它的动作不会被停止。',
  'The drill stops and undoes its changes.': '演练停止，并撤销所做的修改。',
  'This run is stopped and undoes nothing.': '此执行将被停止，且不做任何撤销。',
  'A new execution keeps the finished actions and runs the others.':
    '新的执行保留已完成的动作，并运行其余动作。',
  'A new execution keeps the finished actions and runs the others with their emergency settings.':
    '新的执行保留已完成的动作，并以紧急设置运行其余动作。',
  'Continue although a lost run may have rolled back, or a finally stage has run.':
    '即使丢失的执行可能已自动回滚，或 finally 阶段已经运行，仍然继续。',
  'After a takeover, let the remaining actions without a target write to this cluster.':
    '接管之后，允许其余未指定 target 的动作写入本集群。',
  'A new execution does all owed stops that you do not skip, and the other steps that you choose.':
    '新的执行会补做你未跳过的所有停止步骤，以及你选择的其他步骤。',
  'It undoes nothing, even if they fail.': '即使这些步骤失败，也不做任何撤销。',
  'Run it again, although it may have taken effect.': '即使它可能已经生效，仍然重新运行。',
  'Go on without it.': '跳过它并继续。',

  // Reverting
  'A new execution undoes the actions of this run, in reverse order.': '新的执行按相反顺序撤销此执行的动作。',
  'Revert although a newer run has not been reverted, or a failback has reversed this one.':
    '即使更新的执行尚未回滚，或此执行已被回切，仍然回滚。',
  'Also undo the actions that a restored or lost run may have taken.':
    '同时撤销已恢复或已丢失的执行可能做过的动作。',
  'A new execution undoes the actions of this run, and then its earlier attempts: {}.':
    '新的执行先撤销此执行的动作，再撤销其先前的尝试：{}。',
  'A new execution undoes what is left of "{}", with the same choices as this one.':
    '新的执行以与本次相同的选择，撤销“{}”的剩余部分。',
  'Everything that the nested run did stays as it is.': '嵌套执行所做的一切保持不变。',
  'To decide for single actions, finish the revert of the nested run, and then choose Revert again here.':
    '如需逐个动作决定，请先完成嵌套执行的回滚，再在此处选择“再次回滚”。',
  'The values from before the run replace the later changes, and the revert goes on.':
    '用执行之前的值覆盖之后的修改，然后继续回滚。',
  'Everything that this action did stays as it is, and the revert goes on with the other actions.':
    '此动作所做的一切保持不变，回滚继续处理其他动作。',
  'The targets are read to show what a revert would do.': '读取各目标，以显示回滚将做什么。',

  // Accepting risks
  'A new execution runs the plan with the same settings, and takes the risks that you accept.':
    '新的执行以相同设置执行预案，并承担你接受的风险。',
  'A new execution undoes what you accept.': '新的执行撤销你接受的项目。',
  'If you do nothing, what the revert has kept stays in place, and Drover does not delete it later.':
    '如果不做处理，回滚保留的内容将保持原样，Drover 之后也不会删除它们。',
  'Drover may delete a bound claim, and the data in it.': 'Drover 可以删除已绑定的 PVC 及其中的数据。',
  'Drover may change this cluster with a step that was written for the one in which it ran before a takeover.':
    'Drover 可以用为接管前所在集群编写的步骤来更改本集群。',
  'Drover may delete an object that others have edited, or that contains objects of others.':
    'Drover 可以删除他人修改过的对象，或包含他人对象的对象。',
  'Drover may destroy a Terraform resource that the action has not created.':
    'Drover 可以销毁并非由该动作创建的 Terraform 资源。',
  'Drover may start despite a step that will fail, a workload that is not covered, or data older than the RPO.':
    '即使某个步骤必将失败、某个工作负载未被覆盖或数据比 RPO 更旧，Drover 也可以开始执行。',
  'Drover may undo the earlier steps although this one has no undo and stays in effect.':
    '即使此步骤无法撤销且仍然生效，Drover 也可以撤销之前的步骤。',
  'Drover may revert although a target that the run gave up does not answer.':
    '即使执行已放弃的目标没有响应，Drover 也可以回滚。',

  // Terraform
  'the plan ({} to create, {} to change, {} to destroy) needs an approval from an approver of workspace "{}"':
    '计划（新增 {}，变更 {}，销毁 {}）需要工作区“{}”的审批人批准',
  'Plan {} ({} to create, {} to change, {} to destroy) is applied as soon as it has all approvals.':
    '计划 {}（新增 {}，变更 {}，销毁 {}）获得全部批准后立即应用。',
  'Plan {} is applied as soon as it has all approvals.': '计划 {} 获得全部批准后立即应用。',
  'It destroys {} resource.': '它将销毁 {} 个资源。',
  'It destroys {} resources.': '它将销毁 {} 个资源。',
  'Plan {} is discarded and the run ends.': '计划 {} 被丢弃，运行结束。',
  'The run continues although task "{}" did not pass.': '尽管任务“{}”未通过，运行仍然继续。',
  'The requester of the run cannot override it.': '运行的发起人不能强制通过。',
  'The outcome of operations in progress is lost.': '进行中的操作的结果将丢失。',
  'The run ends as apply_unknown and must be reconciled.': '运行以 apply_unknown 结束，之后必须核对状态。',
  'You confirm that the engine is dead.': '你确认引擎已经终止。',
  'Make sure that its host is gone, or two engines may change the same resources.':
    '请确保其主机已不存在，否则两个引擎可能修改同一批资源。',
  'The engine finishes only the operations that it has started and saves its state, so the plan is partially applied.':
    '引擎只完成已开始的操作并保存状态，因此计划只被部分应用。',
  'The run stops, and nothing is applied.': '运行停止，不应用任何变更。',
  'This run does not start a run in that workspace.': '此运行不会在该工作区启动运行。',
  'This run starts a run in that workspace after all.': '此运行仍会在该工作区启动运行。',
  'Starts a run in workspace {}.': '在工作区 {} 中启动运行。',
  'Runs may start again.': '运行可以再次开始。',
  'Resources in doubt that are not in the state are created again by the next apply, or orphaned.':
    '不在状态中的存疑资源会在下次应用时被重复创建，或无人管理。',
  'The older state is accepted, and runs may start again.': '接受较旧的状态，运行可以再次开始。',
  'The workspace starts with an empty state, and does not manage what the former workspace left.':
    '工作区从空状态开始，不管理原工作区留下的资源。',

  // Placements
  'A new workflow takes over, and the one in the other Temporal service can no longer write.':
    '新的工作流接管，另一个 Temporal 服务中的工作流不能再写入。',
  'The plan continues and deletes the volumes that are not protected.': '操作继续，并删除未受保护的卷。',
  'The failover starts.': '故障切换开始。',
  'Claims that never reached the target are empty or incomplete there.':
    '从未同步到目标集群的 PVC 在那里将为空或不完整。',
  'The application starts with the missing claims empty, and their data is lost.':
    '应用启动时缺失的 PVC 为空，其数据将丢失。',
  'The move continues, and the data of the claims that the message names is lost.':
    '迁移继续，消息中列出的 PVC 的数据将丢失。',
  'The plan continues.': '操作继续。',
  'Claims without a snapshot are empty or incomplete on the target.':
    '没有快照的 PVC 在目标集群上将为空或不完整。',
  'Adoption is tried again.': '再次尝试接管。',
  'If the spec requests a Failover, it starts now, and writes since the last sync are lost.':
    '如果 spec 请求了故障切换，它将立即开始，上次同步之后的写入将丢失。',
  'The test copy is discarded, although it may have data that the primary cluster has lost.':
    '丢弃测试副本，即使它可能含有主集群已丢失的数据。',
  'The plan continues without what {} is waiting for.': '不再等待 {} 所等的条件，操作继续。',
  'The step repeats its writes and waits again.': '该步骤重复写入，并再次等待。',
  'If {} returns, the application may run there until it is cleaned up.':
    '如果 {} 恢复，应用在被清理之前可能在那里运行。',
  'After a failover, its volumes there are then deleted.': '若已发生故障切换，它在那里的卷随后会被删除。',
  'The plan ends in its current state.': '操作在当前状态下结束。',
  'The application may run on neither cluster, or on both.': '应用可能在两个集群上都不运行，也可能同时运行。',
  'The deletion stops waiting for a cluster that is permanently lost, or for the running plan.':
    '删除不再等待永久丢失的集群或正在进行的操作。',
  'Only for a cluster that is permanently lost: the plan ends without waiting for {}.':
    '仅用于永久丢失的集群：操作结束，不再等待 {}。',
  '{} is the primary, and the deletion then removes the copy on its peer too; to keep the data, fail over first.':
    '{} 是主集群，删除随后也会移除对端的副本；要保留数据，请先进行故障切换。',
  '{} has the only whole copy, which is overwritten as soon as it responds; to keep it, fail back.':
    '{} 上有唯一完整的副本，它一旦响应就会被覆盖；要保留该副本，请切回。',
  'The incomplete data stays, and overwrites the only whole copy on the old primary.':
    '保留不完整的数据，并覆盖原主集群上唯一完整的副本。',

  // Migrations
  'The current stage fails.': '当前阶段失败。',
  'Clusters that have reached the target stay there, and the others are rolled back.':
    '已到达目标 hub 的集群留在那里，其余集群回滚。',
  'Clusters that have not reached the target return to the source, and the others are cleaned up.':
    '未到达目标 hub 的集群返回源 hub，其余集群完成清理。',
  'What the migration left on both hubs for the moved clusters is removed.':
    '移除迁移为已迁移集群在两个 hub 上留下的对象。',

  // Task flows
  'The current task starts again.': '当前任务重新开始。',
  'The flow continues with its next task.': '流程从下一个任务继续。',
  'The operator rejects this for a task that is not skippable.':
    '对于不可跳过的任务，operator 会拒绝此请求。',
  'Any running flow ends without undoing its tasks, and the object moves to the status that you name.':
    '正在运行的流程结束且不撤销其任务，对象进入你指定的状态。',
  'The current task is interrupted.': '当前任务被中断。',
  'Unless the flow handles that itself, it waits for a retry, skip or reset.':
    '除非流程自行处理，否则它将等待重试、跳过或重置。',
  'The object is deleted without its cleanup.': '删除对象，不执行它的清理流程。',
  'What it owns is deleted too, unless its operator keeps that.':
    '它拥有的资源也会被删除，除非其 Operator 保留它们。',
  'The object cannot be deleted until its annotation ignore-deletion is set to false.':
    '将注解 ignore-deletion 设为 false 之前，该对象不能被删除。',
  'Reset only if the standby is definitely down, or there may be two primaries.':
    '仅在确认备租户已停止时重置，否则可能出现两个主租户。',
};

/** Returns the values that stand for the template's `{}` in the sentence, if it matches. */
function matchTemplate(template: string, sentence: string): string[] | undefined {
  const parts = template.split('{}').map((part) => part.replaceAll(/[.()[\]*+?^$|\\]/g, '\\$&'));
  return new RegExp(`^${parts.join('(.+?)')}$`).exec(sentence)?.slice(1);
}

function translateSentence(sentence: string): string {
  for (const [template, translation] of Object.entries(CHINESE_EXPLANATIONS)) {
    const values = matchTemplate(template, sentence);
    if (values !== undefined) return translation.replaceAll('{}', () => values.shift() ?? '');
  }
  return `${sentence} `;
}

/** A sentence without a translation, such as one from the cluster, stays in English. */
export const explainInChinese = (text: string): string =>
  text
    .split(/(?<=\.) (?=[A-Z])/)
    .map(translateSentence)
    .join('')
    .trimEnd();
