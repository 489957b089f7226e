import CLinux
import Glibc
import Platform

/// Finds the volumes and bind mounts that a program has yet to initialize. All calls block.
enum EmptyVolumes {
    /// A tree with more directories than this counts as initialized.
    private static let directoryLimit = 16

    /// The targets of the container's writable mounts that have no files.
    ///
    /// - Parameter declared: the paths of the image's volumes. A tmpfs counts only if it replaces one of them.
    static func targets(of container: ContainerSpecification, declared: [String]) -> [String] {
        container.mounts.filter { mount in
            guard mount.type != "tmpfs" else { return declared.contains { Files.isWithin($0, mount.target) } }
            return !mount.isReadOnly && isEmpty(mount)
        }.map(\.target)
    }

    /// Whether one of the mounts that were empty at the container's start has files now. A tmpfs is assumed to have some.
    static func areInUse(by container: ContainerSpecification) -> Bool {
        container.mounts.contains { container.emptyMounts?.contains($0.target) == true && !isEmpty($0) }
    }

    private static func isEmpty(_ mount: ContainerMount) -> Bool {
        guard let path = mount.type == "bind" ? mount.source : mount.volume?.path,
            var directory = try? Files.open(path, O_RDONLY | O_DIRECTORY)
        else { return false }
        for name in mount.volume?.subpath?.split(byte: "/") ?? [] where name != ".." {
            guard let next = open(Array(String(name).utf8CString), in: directory.rawValue) else { return false }
            directory = next
        }
        return hasNoFiles(directory.rawValue)
    }

    /// Whether the directory at a path has yet to be initialized.
    static func hasNoFiles(at path: String) throws -> Bool {
        let directory = try Files.open(path, O_RDONLY | O_DIRECTORY)
        return hasNoFiles(directory.rawValue)
    }

    /// Whether an open directory has yet to be initialized.
    static func hasNoFiles(_ directory: Int32) -> Bool {
        var budget = directoryLimit
        return hasNoFiles(directory, &budget)
    }

    /// Hidden entries such as `.gitkeep` do not count. Neither do empty directories, which a failed first start leaves behind,
    /// and symbolic links, such as the one that PostgreSQL 18's image puts into a new volume.
    private static func hasNoFiles(_ directory: Int32, _ budget: inout Int) -> Bool {
        budget -= 1
        guard budget >= 0, let names = try? Files.names(in: directory) else { return false }
        for name in names where name.first != CChar(UInt8(ascii: ".")) && !isLink(name, in: directory) {
            guard let below = open(name, in: directory), hasNoFiles(below.rawValue, &budget) else { return false }
        }
        return true
    }

    private static func isLink(_ name: [CChar], in directory: Int32) -> Bool {
        var status = stat()
        return fstatat(directory, name, &status, AT_SYMLINK_NOFOLLOW) == 0 && status.st_mode & S_IFMT == S_IFLNK
    }

    /// Nil for anything but a directory. The container controls the content, so symbolic links are not followed.
    private static func open(_ name: [CChar], in directory: Int32) -> Descriptor? {
        let number = openat(directory, name, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC)
        return number < 0 ? nil : Descriptor(owning: number)
    }
}
