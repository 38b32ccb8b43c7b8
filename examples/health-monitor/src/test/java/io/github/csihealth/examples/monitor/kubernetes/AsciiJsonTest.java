package io.github.csihealth.examples.monitor.kubernetes;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.json.JsonMapper;
import java.nio.ByteBuffer;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class AsciiJsonTest {

  @ParameterizedTest
  @ValueSource(ints = {1, 2, 3, 5, 100})
  void itSaysTheSameWhereverThePartsEnd(int size) throws Exception {
    String text = "a\u007f\u0080é\u07ff\u0800€\uffff\ud83d\ude00\udbff\udfff z";
    ByteBuffer json = ByteBuffer.wrap(new JsonMapper().writeValueAsBytes(text));
    var ascii = new AsciiJson();
    var all = new StringBuilder();
    while (json.hasRemaining()) {
      ByteBuffer part = json.slice().limit(Math.min(size, json.remaining()));
      json.position(json.position() + part.remaining());
      all.append(US_ASCII.decode(ascii.of(part)));
    }
    assertThat(UTF_8.encode(all.toString()).remaining()).isEqualTo(all.length());
    assertThat(new JsonMapper().readValue(all.toString(), String.class)).isEqualTo(text);
  }
}
