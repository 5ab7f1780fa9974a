// Moves the browser to another site's dashboard when this node is unreachable.

const PROBE_TIMEOUT_MILLIS = 2000;

let probing = false;

/** Returns the address of the current service's page on another dashboard. */
export const addressAt = ({url}, fromSite) => `${url}${fromSite ? `?from=${fromSite}` : ""}${location.hash}`;

/** Probes another site by loading its icon, because cross-origin API requests are forbidden. */
const isReachable = ({url}) => new Promise(resolve => {
  const icon = new Image();
  icon.addEventListener("load", () => resolve(true));
  icon.addEventListener("error", () => resolve(false));
  icon.src = `${url}dashboard/icon.svg?${Date.now()}`;
});

/**
 * Moves to the first reachable dashboard in the node's list, which has the witnesses last. After the timeout, a site that
 * has not answered no longer delays the move to a site that has.
 *
 * @param isStillNeeded called just before the move, because this node may have answered meanwhile
 */
export async function moveToOtherSite(dashboards, fromSite, isStillNeeded) {
  if (probing) return;
  probing = true;
  const timeout = new Promise(resolve => setTimeout(resolve, PROBE_TIMEOUT_MILLIS, false));
  const probes = dashboards.map(isReachable);
  let target = null;
  for (const [i, probe] of probes.entries()) {
    if (!target && await Promise.race([probe, timeout])) target = dashboards[i];
  }
  probing = false;
  // On a slow network, accept whichever site answers first.
  target ??= await Promise.any(probes.map(async (probe, i) => await probe ? dashboards[i] : Promise.reject())).catch(() => null);
  if (target && isStillNeeded()) location.replace(addressAt(target, fromSite));
}
