// Chooses the request for a service's rollback.
/** @import * as v1 from 'mure/v1' */

/**
 * Returns to the previous release where the exact rollback would only undo a restart.
 * @param {v1.RollbackServiceRequestJson} exact
 * @param {(request: v1.RollbackServiceRequestJson) => Promise<v1.PlanUpdateResponseJson>} planOf
 * @returns {Promise<{request: v1.RollbackServiceRequestJson, plan: v1.PlanUpdateResponseJson, skipsRestart?: boolean}>}
 */
export async function planRollback(exact, planOf) {
  const plan = await planOf(exact);
  if (plan.previousRelease) return { ...(await planRollback({ ...exact, toRevision: plan.previousRelease }, planOf)), skipsRestart: true };
  return { request: exact, plan };
}
