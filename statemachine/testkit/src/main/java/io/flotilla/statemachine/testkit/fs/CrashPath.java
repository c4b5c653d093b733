package io.flotilla.statemachine.testkit.fs;

import java.io.IOException;
import java.net.URI;
import java.net.URISyntaxException;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.ProviderMismatchException;
import java.nio.file.WatchEvent;
import java.nio.file.WatchKey;
import java.nio.file.WatchService;
import org.jspecify.annotations.Nullable;

/** A path of a {@link CrashFileSystem}. {@code text} is a path of the default file system, used only for its syntax. */
record CrashPath(CrashFileSystem system, Path text) implements Path {
    static CrashPath of(Path path) {
        if (path instanceof CrashPath own) {
            return own;
        }
        throw new ProviderMismatchException(path.toString());
    }

    private Path wrap(Path other) {
        return new CrashPath(system, other);
    }

    private @Nullable Path wrapIfPresent(@Nullable Path other) {
        return other == null ? null : wrap(other);
    }

    @Override
    public CrashFileSystem getFileSystem() {
        return system;
    }

    @Override
    public boolean isAbsolute() {
        return text.isAbsolute();
    }

    @Override
    public @Nullable Path getRoot() {
        return wrapIfPresent(text.getRoot());
    }

    @Override
    public @Nullable Path getFileName() {
        return wrapIfPresent(text.getFileName());
    }

    @Override
    public @Nullable Path getParent() {
        return wrapIfPresent(text.getParent());
    }

    @Override
    public int getNameCount() {
        return text.getNameCount();
    }

    @Override
    public Path getName(int index) {
        return wrap(text.getName(index));
    }

    @Override
    public Path subpath(int beginIndex, int endIndex) {
        return wrap(text.subpath(beginIndex, endIndex));
    }

    @Override
    public boolean startsWith(Path other) {
        return other instanceof CrashPath own && own.system == system && text.startsWith(own.text);
    }

    @Override
    public boolean endsWith(Path other) {
        return other instanceof CrashPath own && own.system == system && text.endsWith(own.text);
    }

    @Override
    public Path normalize() {
        return wrap(text.normalize());
    }

    @Override
    public Path resolve(Path other) {
        return wrap(text.resolve(of(other).text));
    }

    @Override
    public Path relativize(Path other) {
        return wrap(text.relativize(of(other).text));
    }

    @Override
    public URI toUri() {
        try {
            return new URI(
                    CrashProvider.SCHEME,
                    Long.toString(system.id),
                    toAbsolutePath().toString(),
                    null,
                    null);
        } catch (URISyntaxException e) {
            throw new IllegalStateException(e);
        }
    }

    @Override
    public Path toAbsolutePath() {
        return wrap(Path.of("/").resolve(text));
    }

    @Override
    public Path toRealPath(LinkOption... options) throws IOException {
        system.provider().checkAccess(this);
        return toAbsolutePath().normalize();
    }

    @Override
    public WatchKey register(WatchService watcher, WatchEvent.Kind<?>[] events, WatchEvent.Modifier... modifiers) {
        throw new UnsupportedOperationException();
    }

    @Override
    public int compareTo(Path other) {
        return text.compareTo(of(other).text);
    }

    @Override
    public String toString() {
        return text.toString();
    }
}
