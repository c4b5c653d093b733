package io.flotilla.transport;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** An older Netty is refused by name; a jar without Netty version information is accepted. */
class NettyVersionTest {
    @ParameterizedTest
    @CsvSource({
        "Netty/Transport, 4.1.118.Final, true",
        "Netty/Common,    3.10.6.Final,  true",
        "Netty/Common,    4.2.0.Final,   false",
        "Netty/Common,    4.10.0.Final,  false",
        "Netty/Common,    5.0.0.Final,   false",
        "Netty/Common,    unknown,       false",
        "Netty/Common,    ,              false",
        "My program,      4.1.0,         false",
        ",                4.1.0,         false",
    })
    void partsBefore42AreTooOld(String title, String version, boolean refused) {
        assertThat(NettyVersion.describeIfTooOld(title, version)).isEqualTo(refused ? title + " " + version : null);
    }

    @Test
    void nettyVersionOfThisBuildIsSupported() {
        assertThatCode(NettyVersion::requireSupported).doesNotThrowAnyException();
    }

    @Test
    void missingClassIsNamed() {
        assertThat(NettyVersion.missing(new NoClassDefFoundError("io/netty/channel/IoHandler")))
                .hasMessageContaining("without io/netty/channel/IoHandler")
                .hasMessageContaining("netty-bom");
    }
}
