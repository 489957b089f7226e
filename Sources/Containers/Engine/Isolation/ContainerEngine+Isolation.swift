import CLinux
package import DockerAPI
import Glibc
public import Model
package import Platform

/// The runtimes and user namespaces of this node's containers.
extension ContainerEngine {
    /// The kinds of isolation that work on this node.
    public nonisolated var isolation: NodeIsolation {
        var result = NodeIsolation(runtimes: runtimes.all.map(\.name).filter { runtimes.problems[$0] == nil })
        result.refusedRuntimes = runtimes.problems
        result.userNamespaceProblem = userNamespaceProblem
        result.requiresUserNamespace = configuration.requiresUserNamespace
        return result
    }

    /// The isolation of containers that choose none. Another choice needs `admin`.
    nonisolated var requiredIsolation: Isolation {
        Isolation(userNamespace: configuration.requiresUserNamespace ? "auto" : nil)
    }

    /// The users of the steps of a build with these options; nil without a user namespace.
    package nonisolated func buildUsers(_ options: HostOptions) -> UserRange? {
        Isolation(options).completed(by: requiredIsolation).mapsUsers ? UserMapping.ofBuilds.range : nil
    }

    /// The specification of a new container with its runtime and its users.
    ///
    /// - Parameter ofToken: the isolation that its creator's token requires.
    func isolating(_ given: ContainerSpecification, ofToken: Isolation) throws(EngineError) -> ContainerSpecification {
        var (result, options) = (given, given.hostOptions)
        if given.standalone != nil {
            if let label = given.labels.keys.filter(ServiceSpec.isPolicyLabel).min() {
                throw EngineError(
                    .invalid, "the label \(label.prefix(80)) works only for services. Deploy the container as a service"
                )
            }
            options.apply(Isolation(labels: given.labels))
        }
        options.apply(Isolation(options).completed(by: ofToken).completed(by: requiredIsolation))
        if options != given.hostOptions { result.options = options }

        let runtime = try runtimes.wanted(by: result)
        if !runtime.sharesKernel { options.runtime = Isolation.sandboxRuntime }
        do { try options.checkIsolation(isOnHostNetwork: given.isOnHostNetwork) } catch { throw EngineError(error) }
        guard Isolation(options).mapsUsers else { return result }
        if let userNamespaceProblem {
            throw EngineError(.unsupported, "this node has no user namespaces: \(userNamespaceProblem)")
        }
        let owner = given.usersOwner ?? given.labels["com.docker.compose.project"].map { "project \($0)" } ?? given.id
        result.userMapping =
            given.standalone?.isTemporary == true
            ? .ofBuilds : try .find(for: owner, among: table.all.compactMap(\.specification.userMapping))
        return result
    }

    /// The reason why containers cannot run in user namespaces here; nil if they can. Blocks.
    static func findUserNamespaceProblem(_ directories: ContainerDirectories) -> String? {
        let release = ((try? Files.readText("/proc/sys/kernel/osrelease", limit: 256)) ?? "").split(byte: ".")
        if release.prefix(2).compactMap({ Int($0.prefix(while: \.isNumber)) }).lexicographicallyPrecedes([5, 19]) {
            return "they need Linux 5.19 or newer"
        }
        // The runtime sets the container up as its unprivileged root.
        for start in [directories.containers, directories.files] {
            for path in sequence(first: start, next: { $0.utf8.count > 1 ? Files.parent(of: $0) : nil }) {
                var status = stat()
                if stat(path, &status) == 0, status.st_mode & S_IXOTH == 0 {
                    return "run 'chmod o+x \(path)' and restart clusterd"
                }
            }
        }
        do { _ = try UserMapping.ofBuilds.range.mappedMount(of: directories.containers) } catch {
            return "the data directory cannot be mounted with other owners: \(error)"
        }
        return nil
    }
}
