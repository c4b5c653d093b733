package io.flotilla.rocksdb;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.rocksdb.RocksDBException;
import org.rocksdb.Status;

/** The text after the last colon is the C library's. */
class FailuresTest {
    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "true  | None      | While pread offset 0 len 9: /state/7.sst: Eingabe-/Ausgabefehler",
                "true  | None      | While pread offset 0 len 9: /state/7.sst: I/O error",
                "true  | Undefined | While open a file for random read: /state/7.sst: Datei nicht gefunden",
                "false | None      | While open a file for random read: /state/7.sst: Zu viele offene Dateien",
                "false | NoSpace   | While open a file for appending: /state/8.sst: No space left on device"
            })
    void damageIsFoundInAnyLanguage(boolean damage, Status.SubCode subCode, String text) {
        RocksDBException failure = new RocksDBException(text, new Status(Status.Code.IOError, subCode, text));

        assertThat(Failures.isDamage(failure)).isEqualTo(damage);
    }
}
