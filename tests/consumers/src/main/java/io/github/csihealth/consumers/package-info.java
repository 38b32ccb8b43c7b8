/** What the consumer projects share: two Maven goals that check them, and their set-up. */
package io.github.csihealth.consumers;
