package io.github.csihealth.reconcile;

import com.google.common.collect.Sets;
import java.lang.reflect.Field;
import java.lang.reflect.Modifier;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;

/** Finds what an object retains. */
final class Reachable {
  private Reachable() {}

  /** The strings that can be reached from it without passing through an object of a test. */
  static Set<String> strings(Object root) {
    var strings = new TreeSet<String>();
    Set<Object> seen = Sets.newIdentityHashSet();
    var open = new ArrayList<Object>(List.of(root));
    while (!open.isEmpty()) {
      Object next = open.remove(open.size() - 1);
      if (next instanceof String text) {
        strings.add(text);
      } else if (next != null
          && !(next instanceof Rig)
          && !(next instanceof Enum)
          && seen.add(next)) {
        addParts(next, open);
      }
    }
    return strings;
  }

  private static void addParts(Object object, List<Object> parts) {
    if (object instanceof Map<?, ?> map) {
      parts.addAll(map.keySet());
      parts.addAll(map.values());
    } else if (object instanceof Collection<?> collection) {
      parts.addAll(collection);
    } else if (object instanceof Optional<?> optional) {
      optional.ifPresent(parts::add);
    } else {
      for (Class<?> type = object.getClass(); type != null; type = type.getSuperclass()) {
        for (Field field : type.getDeclaredFields()) {
          if (!Modifier.isStatic(field.getModifiers())
              && !field.getType().isPrimitive()
              && field.trySetAccessible()) {
            parts.add(valueOf(field, object));
          }
        }
      }
    }
  }

  private static Object valueOf(Field field, Object object) {
    try {
      return field.get(object);
    } catch (IllegalAccessException e) {
      throw new AssertionError(e);
    }
  }
}
