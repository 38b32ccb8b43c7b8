/** Lists that skip and repeat volumes, for the controller contract. This package is not API. */
@NullMarked
package io.github.csihealth.testkit.internal.paging;

import org.jspecify.annotations.NullMarked;
