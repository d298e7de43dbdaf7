// Chooses the request for a service's rollback.
/** @import * as v1 from 'mure/v1' */

/**
 * Returns to the previous release where the exact rollback would only undo a restart, and keeps the content of secrets and
 * configs where it would undo their update.
 * @param {v1.RollbackServiceRequestJson} exact
 * @param {(request: v1.RollbackServiceRequestJson) => Promise<v1.PlanUpdateResponseJson>} planOf
 * @returns {Promise<{request: v1.RollbackServiceRequestJson, plan: v1.PlanUpdateResponseJson, skipsRestart?: boolean}>}
 */
export async function planRollback(exact, planOf) {
  const plan = await planOf(exact);
  if (plan.previousRelease) return { ...(await planRollback({ ...exact, toRevision: plan.previousRelease }, planOf)), skipsRestart: true };
  if (!plan.restoresOldContent) return { request: exact, plan };
  const request = { ...exact, toRevision: plan.revision, keepContent: true };
  return { request, plan: await planOf(request) };
}
