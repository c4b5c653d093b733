package io.flotilla.spring;

import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnWebApplication;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Conditional;

/** Apart from {@link FlotillaAutoConfiguration}, so that it also applies in tests, which have their own shards. */
@AutoConfiguration
@ConditionalOnClass(name = "org.springframework.web.servlet.DispatcherServlet")
@ConditionalOnWebApplication(type = ConditionalOnWebApplication.Type.SERVLET)
@Conditional(Switches.OnProblemDetails.class)
final class ProblemDetailsAutoConfiguration {
    @Bean
    ProblemDetails flotillaProblemDetails() {
        return new ProblemDetails();
    }

    @Bean
    AsyncTimeouts flotillaAsyncTimeouts() {
        return new AsyncTimeouts();
    }
}
