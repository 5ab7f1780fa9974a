/** The training runs from which the JDK creates the start-up caches (JEP 514). */
@NullMarked
package dev.mpp.cli.training;

import org.jspecify.annotations.NullMarked;
