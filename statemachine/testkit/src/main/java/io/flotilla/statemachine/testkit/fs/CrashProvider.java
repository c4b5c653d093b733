package io.flotilla.statemachine.testkit.fs;

import java.io.IOException;
import java.lang.ref.WeakReference;
import java.net.URI;
import java.nio.channels.AsynchronousFileChannel;
import java.nio.channels.FileChannel;
import java.nio.channels.SeekableByteChannel;
import java.nio.file.AccessMode;
import java.nio.file.CopyOption;
import java.nio.file.DirectoryNotEmptyException;
import java.nio.file.DirectoryStream;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.FileStore;
import java.nio.file.FileSystem;
import java.nio.file.FileSystemNotFoundException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.NotDirectoryException;
import java.nio.file.OpenOption;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.BasicFileAttributes;
import java.nio.file.attribute.FileAttribute;
import java.nio.file.attribute.FileAttributeView;
import java.nio.file.spi.FileSystemProvider;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ExecutorService;
import org.jspecify.annotations.Nullable;

/**
 * The operations of all {@link CrashFileSystem}s. It is installed as a service, so that a host can turn the URI
 * of a path back into the path.
 */
public final class CrashProvider extends FileSystemProvider {
    static final String SCHEME = "flotilla-crash";
    static final CrashProvider INSTANCE = new CrashProvider();

    private static final Map<Long, WeakReference<CrashFileSystem>> SYSTEMS = new TreeMap<>();
    private static long lastId;

    static synchronized long register(CrashFileSystem system) {
        SYSTEMS.values().removeIf(each -> each.get() == null);
        SYSTEMS.put(++lastId, new WeakReference<>(system));
        return lastId;
    }

    private static CrashFileSystem systemOf(Path path) {
        return CrashPath.of(path).system();
    }

    private static String nameOf(Path path) {
        return String.valueOf(path.toAbsolutePath().normalize().getFileName());
    }

    private static Node parentOf(Path path) throws IOException {
        Path parent = path.toAbsolutePath().normalize().resolve("..");
        Node node = systemOf(path).require(parent);
        if (!node.isDirectory) {
            throw new NotDirectoryException(parent.toString());
        }
        return node;
    }

    private static Node create(Path path, Node node) throws IOException {
        Node parent = parentOf(path);
        if (systemOf(path).find(path) != null) {
            throw new FileAlreadyExistsException(path.toString());
        }
        systemOf(path).step(true);
        parent.entries.put(nameOf(path), node);
        return node;
    }

    @Override
    public FileChannel newFileChannel(Path path, Set<? extends OpenOption> options, FileAttribute<?>... attributes)
            throws IOException {
        CrashFileSystem system = systemOf(path);
        synchronized (system) {
            boolean creates = options.contains(StandardOpenOption.CREATE_NEW)
                    || (options.contains(StandardOpenOption.CREATE) && system.find(path) == null);
            Node node = creates ? create(path, new Node(false)) : system.require(path);
            if (options.contains(StandardOpenOption.TRUNCATE_EXISTING) && node.length > 0) {
                system.step(false);
                node.setLength(0);
            }
            return new CrashChannel(system, node, options.contains(StandardOpenOption.APPEND));
        }
    }

    @Override
    public AsynchronousFileChannel newAsynchronousFileChannel(
            Path path,
            Set<? extends OpenOption> options,
            @Nullable ExecutorService executor,
            FileAttribute<?>... attributes)
            throws IOException {
        return new SyncOnlyChannel(newFileChannel(path, options, attributes));
    }

    @Override
    public SeekableByteChannel newByteChannel(
            Path path, Set<? extends OpenOption> options, FileAttribute<?>... attributes) throws IOException {
        return newFileChannel(path, options, attributes);
    }

    @Override
    public DirectoryStream<Path> newDirectoryStream(Path directory, DirectoryStream.Filter<? super Path> filter)
            throws IOException {
        List<Path> entries = new ArrayList<>();
        synchronized (systemOf(directory)) {
            Node node = systemOf(directory).require(directory);
            if (!node.isDirectory) {
                throw new NotDirectoryException(directory.toString());
            }
            for (String name : node.entries.keySet()) {
                if (filter.accept(directory.resolve(name))) {
                    entries.add(directory.resolve(name));
                }
            }
        }
        return new DirectoryStream<>() {
            @Override
            public Iterator<Path> iterator() {
                return entries.iterator();
            }

            @Override
            public void close() {}
        };
    }

    @Override
    public void createDirectory(Path directory, FileAttribute<?>... attributes) throws IOException {
        synchronized (systemOf(directory)) {
            create(directory, new Node(true));
        }
    }

    @Override
    public void createLink(Path link, Path existing) throws IOException {
        synchronized (systemOf(link)) {
            create(link, systemOf(link).require(existing));
        }
    }

    @Override
    public void delete(Path path) throws IOException {
        synchronized (systemOf(path)) {
            if (!systemOf(path).require(path).entries.isEmpty()) {
                throw new DirectoryNotEmptyException(path.toString());
            }
            systemOf(path).step(false);
            parentOf(path).entries.remove(nameOf(path));
        }
    }

    @Override
    public void copy(Path source, Path target, CopyOption... options) throws IOException {
        if (List.of(options).contains(StandardCopyOption.REPLACE_EXISTING)) {
            Files.deleteIfExists(target);
        }
        if (Files.isDirectory(source)) {
            createDirectory(target);
        } else {
            Files.write(target, Files.readAllBytes(source), StandardOpenOption.CREATE_NEW);
        }
    }

    @Override
    public void move(Path source, Path target, CopyOption... options) throws IOException {
        CrashFileSystem system = systemOf(source);
        synchronized (system) {
            Node node = system.require(source);
            Node parent = parentOf(target);
            if (options.length == 0 && system.find(target) != null) {
                throw new FileAlreadyExistsException(target.toString());
            }
            system.step(false);
            parentOf(source).entries.remove(nameOf(source));
            parent.entries.put(nameOf(target), node);
        }
    }

    @Override
    public void checkAccess(Path path, AccessMode... modes) throws IOException {
        synchronized (systemOf(path)) {
            systemOf(path).require(path);
        }
    }

    @Override
    public <A extends BasicFileAttributes> A readAttributes(Path path, Class<A> type, LinkOption... options)
            throws IOException {
        if (type != BasicFileAttributes.class) {
            throw new UnsupportedOperationException(type.getName());
        }
        synchronized (systemOf(path)) {
            return type.cast(systemOf(path).require(path).attributes());
        }
    }

    @Override
    public String getScheme() {
        return SCHEME;
    }

    @Override
    public FileSystem getFileSystem(URI uri) {
        synchronized (CrashProvider.class) {
            WeakReference<CrashFileSystem> known = SYSTEMS.get(Long.valueOf(uri.getAuthority()));
            CrashFileSystem system = known == null ? null : known.get();
            if (system == null) {
                throw new FileSystemNotFoundException(uri.toString());
            }
            return system;
        }
    }

    @Override
    public Path getPath(URI uri) {
        return getFileSystem(uri).getPath(uri.getPath());
    }

    @Override
    public boolean isSameFile(Path one, Path other) throws IOException {
        synchronized (systemOf(one)) {
            return systemOf(one).require(one) == systemOf(other).require(other);
        }
    }

    @Override
    public boolean isHidden(Path path) {
        return false;
    }

    @Override
    public <V extends FileAttributeView> @Nullable V getFileAttributeView(
            Path path, Class<V> type, LinkOption... options) {
        return null;
    }

    @Override
    public FileSystem newFileSystem(URI uri, Map<String, ?> settings) {
        throw new UnsupportedOperationException();
    }

    @Override
    public FileStore getFileStore(Path path) {
        return ((CrashFileSystem) path.getFileSystem()).store;
    }

    @Override
    public Map<String, Object> readAttributes(Path path, String attributes, LinkOption... options) {
        throw new UnsupportedOperationException();
    }

    @Override
    public void setAttribute(Path path, String attribute, Object value, LinkOption... options) {
        throw new UnsupportedOperationException();
    }
}
