package io.flotilla.example.kv.http;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.FlotillaException;
import io.flotilla.Outcome;
import io.flotilla.example.kv.FakeKvService;
import io.flotilla.example.kv.api.Deployment;
import io.flotilla.example.kv.api.MemberChange;
import io.flotilla.example.kv.api.MemberChange.State;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests the parameters and responses of the routes that change the membership or resume a replica. */
class MemberRoutesTest {
    private final FakeKvService service = new FakeKvService();
    private final Router router = new Router(service);

    @Test
    void joinAndRemovalNameTheHostAsItWasGiven() {
        assertThat(answer("POST", "/raft/join?addr=127.0.0.1:7004&host=n4&store=ff"))
                .isEqualTo("200 {\"code\":0,\"msg\":\"\",\"result\":\"OK\"}");
        assertThat(service.lastChange).isEqualTo("join 127.0.0.1:7004 n4 ff");
        answer("POST", "/raft/join?addr=%5B::1%5D:7004");
        assertThat(service.lastChange).isEqualTo("join [::1]:7004 null 0");
        answer("DELETE", "/raft/del?host=n4");
        assertThat(service.lastChange).isEqualTo("remove null n4");
        answer("DELETE", "/raft/del?addr=127.0.0.1:7004");
        assertThat(service.lastChange).isEqualTo("remove 127.0.0.1:7004 null");
    }

    @Test
    void aGroupIsResumed() {
        assertThat(answer("POST", "/raft/resume?group=2")).isEqualTo("200 {\"code\":0,\"msg\":\"\",\"result\":\"OK\"}");
        assertThat(service.lastChange).isEqualTo("resume 2");
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`', textBlock = """
        DONE      | 200 {"code":0,"msg":"","result":"words"}
        IN_PROGRESS | 202 {"code":0,"msg":"","result":"words"}
        CONFLICT  | 409 {"code":409,"msg":"words","outcome":"not_applied"}
        UNKNOWN   | 404 {"code":404,"msg":"words","outcome":"not_applied"}
        """)
    void stateOfAChangeIsTheStatusOfItsAnswer(State state, String expected) {
        service.change = new MemberChange(state, "words");

        assertThat(answer("POST", "/raft/join?addr=127.0.0.1:7004")).isEqualTo(expected);
        assertThat(answer("DELETE", "/raft/del?host=n4")).isEqualTo(expected);
    }

    @Test
    void changeThatFailedMayStillTakeEffect() {
        service.failure = new FlotillaException.Unavailable(Outcome.UNKNOWN, "not begun", null);

        assertThat(answer("POST", "/raft/join?addr=127.0.0.1:7004"))
                .startsWith("504")
                .contains("not begun", "\"outcome\":\"unknown\"");
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
        POST   | /raft/join                          | 400 | "addr\\" is missing
        POST   | /raft/join?addr=nonsense            | 400 | expected host:port
        POST   | /raft/join?addr=0.0.0.0:1           | 400 | wildcard address
        POST   | /raft/join?addr=a:1&host=a%20b      | 400 | must be a host.id
        POST   | /raft/join?addr=a:1&store=x         | 400 | hexadecimal
        GET    | /raft/join?addr=a:1                 | 405 | POST
        DELETE | /raft/del                           | 400 | exactly one
        DELETE | /raft/del?addr=a:1&host=b           | 400 | exactly one
        POST   | /raft/del?host=b                    | 405 | DELETE
        GET    | /raft/cancel                        | 405 | POST
        POST   | /raft/cancel?host=b                 | 400 | takes no parameters
        POST   | /raft/resume                        | 400 | group
        POST   | /raft/resume?group=x                | 400 | the number of a group
        GET    | /raft/resume?group=1                | 405 | POST
        POST   | /raft/members                       | 405 | GET
        """)
    void invalidRequestIsRefusedWithAReason(String method, String target, String status, String words) {
        assertThat(answer(method, target)).startsWith(status).contains(words.replace("\"addr", "addr"));
        assertThat(service.lastChange).isEmpty();
    }

    @Test
    void deploymentRoundTripsThroughTheMembersRoute() {
        String json = answer("GET", "/raft/members").substring("200 ".length());

        assertThat(Deployment.read(json)).isEqualTo(service.deployment());
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`', textBlock = """
        `` | fields are missing
        <html> | invalid JSON
        [] | invalid JSON
        {"result":"OK"} | invalid JSON
        {"result":{"deployment":"d","groups":3}} | fields are missing
        {"result":{"deployment":"d","groups":3,"hosts":[{"id":"a"}]}} | fields are missing
        {"result":{"deployment":"d","groups":0,"hosts":[{"id":"a","address":"b"}]}} | fields are missing
        """)
    void invalidDeploymentJsonIsRefused(String json, String words) {
        org.assertj.core.api.Assertions.assertThatIllegalArgumentException()
                .isThrownBy(() -> Deployment.read(json))
                .withMessageContaining(words);
    }

    private String answer(String method, String target) {
        Response answer =
                router.handle(Request.of(method, target, "", new byte[0])).join();
        return answer.status() + " " + answer.body().text();
    }
}
