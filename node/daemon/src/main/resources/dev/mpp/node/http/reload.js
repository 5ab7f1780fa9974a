// Loads the current address again as a same-origin navigation, which carries the session cookie.
// A navigation to the current address would only scroll if it has a fragment, and a reload may count as cross-origin
// again. The script therefore leaves the address first.
const address = location.href;
history.replaceState(null, "", "reloading");
location.replace(address);
