/** The labels and phases that view models and printer columns use. Names and messages are not translated. */
export const CHINESE_TERMS: Readonly<Record<string, string>> = {
  DRPlan: '预案', DRPlanExecution: '预案执行', DRTrigger: '触发器', DRReport: '报告', TerraformRun: 'Terraform 运行', Workspace: '工作区',
  DRPlacementControl: '应用放置', ManagedClusterMigration: '集群迁移',

  Pending: '待开始', Running: '运行中', Waiting: '等待中', Succeeded: '成功', Failed: '失败', Cancelled: '已取消', Skipped: '已跳过', Ready: '就绪',
  Invalid: '无效', Executed: '已执行', Active: '生效中', Inactive: '未生效', Completed: '已完成', Applied: '已生效', Refused: '已拒绝',
  OnTrack: '进度正常', AtRisk: '有风险', Met: '已达标', Missed: '未达标', Proposal: '提议', Approval: '审批', Failure: '故障', Hold: '保留',
  'Not ready for a recovery': '尚不具备恢复条件',

  Abort: '中止', Approve: '批准', Cancel: '取消执行', 'Clean up now': '立即清理', Drill: '演练', 'Emergency run': '紧急执行', Pause: '暂停',
  Preview: '预览', Propose: '提议执行', Reject: '驳回', Resume: '继续', Retry: '重试', 'Retry with other parameters': '修改参数后重试',
  Revert: '回滚', Run: '执行', Skip: '跳过',
  reason: '原因', comment: '备注', params: '参数', acknowledgements: '请逐项确认', approvers: '审批人（以逗号分隔）',
  approverGroups: '审批组（以逗号分隔）', runMode: '执行模式',

  Plan: '预案', Phase: '状态', Reason: '原因', Operation: '操作', Progress: '进度', Duration: '耗时', Last: '上次', Next: '下次', Execution: '执行',
  'Run-Mode': '执行模式', 'Recovery-Ready': '恢复就绪', 'Run mode': '执行模式', Type: '类型', Stage: '阶段', Add: '新增', Change: '变更', Destroy: '销毁',
  Engine: '引擎', State: '状态', Status: '状态', Lock: '锁', Drift: '漂移', Resources: '资源数', Name: '名称', Value: '值', Message: '消息', Result: '结果',
};
