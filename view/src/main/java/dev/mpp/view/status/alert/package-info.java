/** The conditions behind warnings, alerts and notifications. */
@NullMarked
package dev.mpp.view.status.alert;

import org.jspecify.annotations.NullMarked;
