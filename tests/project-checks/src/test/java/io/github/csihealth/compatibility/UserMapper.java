package io.github.csihealth.compatibility;

import static com.fasterxml.jackson.annotation.JsonInclude.Include.ALWAYS;
import static com.fasterxml.jackson.annotation.JsonInclude.Include.NON_DEFAULT;
import static com.fasterxml.jackson.annotation.JsonInclude.Include.NON_EMPTY;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.IOException;
import java.lang.reflect.Type;
import java.util.List;
import tools.jackson.databind.json.JsonMapper;

/** An application's own Jackson mapper. */
sealed interface UserMapper {
  /** Both Jacksons, by default and set to omit empty values, or also zero and false. */
  List<UserMapper> ALL =
      List.of(
          Jackson2.including(ALWAYS),
          Jackson2.including(NON_EMPTY),
          Jackson2.including(NON_DEFAULT),
          Jackson3.including(ALWAYS),
          Jackson3.including(NON_EMPTY),
          Jackson3.including(NON_DEFAULT));

  String write(Object value) throws IOException;

  Object read(String json, Type type) throws IOException;

  /** Jackson 2 with its modules for times and {@code Optional}. It writes times as numbers. */
  record Jackson2(ObjectMapper mapper) implements UserMapper {
    static Jackson2 including(JsonInclude.Include include) {
      return new Jackson2(
          new ObjectMapper().findAndRegisterModules().setDefaultPropertyInclusion(include));
    }

    @Override
    public String write(Object value) throws IOException {
      return mapper.writeValueAsString(value);
    }

    @Override
    public Object read(String json, Type type) throws IOException {
      return mapper.readValue(json, mapper.constructType(type));
    }
  }

  record Jackson3(JsonMapper mapper) implements UserMapper {
    static Jackson3 including(JsonInclude.Include include) {
      return new Jackson3(
          JsonMapper.builder()
              .changeDefaultPropertyInclusion(_ -> JsonInclude.Value.construct(include, include))
              .build());
    }

    @Override
    public String write(Object value) {
      return mapper.writeValueAsString(value);
    }

    @Override
    public Object read(String json, Type type) {
      return mapper.readValue(json, mapper.constructType(type));
    }
  }
}
