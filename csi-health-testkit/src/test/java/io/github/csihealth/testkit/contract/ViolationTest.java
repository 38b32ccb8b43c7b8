package io.github.csihealth.testkit.contract;

import static io.github.csihealth.testkit.contract.ContractRule.REPORTS_ARE_STORED;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.csihealth.testkit.contract.Violation.Symptom;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class ViolationTest {

  @Test
  void anotherMessageOrOriginOrAWrongWriteIsAnotherBug() {
    List<IOException> fromOneLine = Stream.of("500", "500", "422").map(IOException::new).toList();
    Violation first = violation(Symptom.STANDSTILL, fromOneLine.get(0));
    Violation sameCrash = violation(Symptom.MISSING_WRITE, fromOneLine.get(1));
    Violation wrongWrite = violation(Symptom.WRONG_STATE, fromOneLine.get(1));
    Violation otherMessage = violation(Symptom.STANDSTILL, fromOneLine.get(2));
    Violation otherOrigin = violation(Symptom.STANDSTILL, new IOException("500"));

    assertThat(sameCrash).matches(first::isSameCrashAs);
    assertThat(List.of(wrongWrite, otherMessage, otherOrigin)).noneMatch(first::isSameCrashAs);
  }

  private static Violation violation(Symptom symptom, Exception crash) {
    return new Violation(REPORTS_ARE_STORED, "", symptom).withEvidence("", Optional.of(crash));
  }
}
