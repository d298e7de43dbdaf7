/** The parts of Docker's API that managers and agents must serve identically. */
@NullMarked
package dev.mure.node.docker;

import org.jspecify.annotations.NullMarked;
