/** Docker's own clients and third-party tools against Mure. */
@NullMarked
package dev.mure.it.dockerapi;

import org.jspecify.annotations.NullMarked;
