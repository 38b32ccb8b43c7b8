package io.github.csihealth.operator.internal.safety;

/** How a version of an object was received. */
public enum Delivery {
  /** As a watch event. A working watch delivers every change. */
  WATCH,

  /** In a list or relist. Changes before the list may have been missed. */
  LIST
}
