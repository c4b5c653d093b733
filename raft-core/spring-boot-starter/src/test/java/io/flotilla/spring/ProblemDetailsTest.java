package io.flotilla.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.springframework.test.web.servlet.request.MockMvcRequestBuilders.asyncDispatch;
import static org.springframework.test.web.servlet.request.MockMvcRequestBuilders.get;

import io.flotilla.FlotillaException;
import io.flotilla.Outcome;
import io.flotilla.json.JsonCodecException;
import io.flotilla.json.JsonCodecs;
import io.flotilla.statemachine.CommandFailedException;
import jakarta.servlet.http.HttpServletResponse;
import java.io.IOException;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.autoconfigure.ImportAutoConfiguration;
import org.springframework.boot.test.context.runner.WebApplicationContextRunner;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.core.annotation.Order;
import org.springframework.http.HttpStatus;
import org.springframework.mock.web.MockHttpServletResponse;
import org.springframework.test.web.servlet.MockMvc;
import org.springframework.test.web.servlet.setup.MockMvcBuilders;
import org.springframework.web.bind.annotation.ExceptionHandler;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.ResponseStatus;
import org.springframework.web.bind.annotation.RestController;
import org.springframework.web.bind.annotation.RestControllerAdvice;
import org.springframework.web.context.WebApplicationContext;
import org.springframework.web.context.request.async.AsyncRequestTimeoutException;
import org.springframework.web.server.ResponseStatusException;
import org.springframework.web.servlet.config.annotation.EnableWebMvc;

@Tag("slow")
@FlotillaTest(classes = ProblemDetailsTest.Application.class, properties = "flotilla.problem-details.enabled=true")
class ProblemDetailsTest {
    @Configuration(proxyBeanMethods = false)
    @EnableWebMvc
    @ImportAutoConfiguration(ProblemDetailsAutoConfiguration.class)
    static class Application {
        @Bean
        StarterTest.Echo echo() {
            return new StarterTest.Echo();
        }

        @RestControllerAdvice
        static class OwnHandler {
            @ExceptionHandler(FlotillaException.NoLeader.class)
            @ResponseStatus(HttpStatus.BAD_GATEWAY)
            void answer() {}
        }

        /** As the advice of {@code spring.mvc.problemdetails.enabled}. */
        @RestControllerAdvice
        @Order(0)
        static class BootsHandler {
            @ExceptionHandler(AsyncRequestTimeoutException.class)
            @ResponseStatus(HttpStatus.SERVICE_UNAVAILABLE)
            void answer() {}
        }

        @RestController
        static class Routes {
            RuntimeException error = new IllegalStateException();

            @GetMapping("/future")
            CompletableFuture<String> future() {
                return CompletableFuture.failedFuture(error).thenApply(String::valueOf);
            }

            @GetMapping("/joined")
            String joined() {
                return future().join();
            }

            @GetMapping("/export")
            void export(HttpServletResponse response) throws IOException {
                response.flushBuffer();
                throw error;
            }
        }
    }

    private final MockMvc http;
    private final Application.Routes routes;

    ProblemDetailsTest(@Autowired WebApplicationContext context) {
        http = MockMvcBuilders.webAppContextSetup(context).build();
        routes = context.getBean(Application.Routes.class);
    }

    static Stream<Arguments> errors() {
        return Stream.of(
                Arguments.of(new FlotillaException.InvalidRequest("reason"), 400, "NOT_APPLIED"),
                Arguments.of(new FlotillaException.PermissionDenied("reason"), 403, "NOT_APPLIED"),
                Arguments.of(
                        new FlotillaException.MembershipChanged(Outcome.NOT_APPLIED, "reason"), 409, "NOT_APPLIED"),
                Arguments.of(new FlotillaException.Rejected("sold-out", "reason"), 409, "NOT_APPLIED"),
                Arguments.of(new FlotillaException.CallFailed("reason"), 500, "NOT_APPLIED"),
                Arguments.of(new FlotillaException.Unsupported("reason"), 503, "NOT_APPLIED"),
                Arguments.of(new FlotillaException.PayloadTooBig("reason"), 413, "NOT_APPLIED"),
                Arguments.of(new FlotillaException.RequestIdReused("reason"), 422, "NOT_APPLIED"),
                Arguments.of(FlotillaException.LookupFailed.remote("reason"), 500, "NOT_APPLIED"),
                Arguments.of(new CommandFailedException("reason", new ArithmeticException()), 500, "NOT_APPLIED"),
                Arguments.of(new FlotillaException.ResultUnavailable("reason"), 500, "APPLIED"),
                Arguments.of(new FlotillaException.DeadlineExceeded(Outcome.APPLIED, "reason"), 500, "APPLIED"),
                Arguments.of(new FlotillaException.Busy("reason"), 503, "NOT_APPLIED"),
                Arguments.of(new FlotillaException.DeadlineExceeded(Outcome.NOT_APPLIED, "reason"), 503, "NOT_APPLIED"),
                Arguments.of(new FlotillaException.LeadershipLost(Outcome.UNKNOWN, "reason"), 504, "UNKNOWN"),
                Arguments.of(new AsyncRequestTimeoutException(), 504, "UNKNOWN"));
    }

    @ParameterizedTest
    @MethodSource("errors")
    void eachErrorHasItsStatusAndOnlyClientErrorsShowTheirMessage(RuntimeException error, int status, String outcome)
            throws Exception {
        routes.error = error;
        MockHttpServletResponse later = http.perform(
                        asyncDispatch(http.perform(get("/future")).andReturn()))
                .andReturn()
                .getResponse();

        for (MockHttpServletResponse response : new MockHttpServletResponse[] {later, call("/joined")}) {
            assertThat(response.getStatus()).isEqualTo(status);
            assertThat(response.getContentType()).isEqualTo("application/problem+json");
            assertThat(response.containsHeader("Retry-After")).isEqualTo(status == 503);
            assertThat(response.getContentAsString())
                    .contains("\"error\":\"" + error.getClass().getSimpleName(), "\"outcome\":\"" + outcome);
            assertThat(response.getContentAsString().contains("reason")).isEqualTo(status < 500);
        }
    }

    @Test
    void rejectionHasItsCode() throws Exception {
        routes.error = new FlotillaException.Rejected("sold-out", "reason");

        assertThat(call("/joined").getContentAsString()).contains("\"code\":\"sold-out\"");
    }

    @Test
    void badJsonIsTheCallersError() throws Exception {
        try {
            JsonCodecs.of(StarterTest.Say.class).decode(new byte[] {'['});
        } catch (JsonCodecException e) {
            routes.error = e;
        }
        assertThat(call("/joined").getStatus()).isEqualTo(400);
    }

    @Test
    void applicationsOwnHandlerAndStatusComeFirst() throws Exception {
        routes.error = new FlotillaException.NoLeader(1);
        assertThat(call("/joined").getStatus()).isEqualTo(502);

        routes.error = new ResponseStatusException(HttpStatus.GONE, "gone", new FlotillaException.Busy("reason"));
        assertThat(call("/joined").getStatus()).isEqualTo(410);
    }

    @Test
    void errorAfterTheFirstBytesBreaksTheResponse() {
        routes.error = new FlotillaException.Busy("reason");

        assertThatThrownBy(() -> call("/export")).hasCause(routes.error);
    }

    @Test
    void problemDetailsAreOffByDefault() {
        new WebApplicationContextRunner()
                .withConfiguration(AutoConfigurations.of(ProblemDetailsAutoConfiguration.class))
                .run(context -> assertThat(context).hasNotFailed().doesNotHaveBean(ProblemDetails.class));
    }

    private MockHttpServletResponse call(String path) throws Exception {
        return http.perform(get(path)).andReturn().getResponse();
    }
}
