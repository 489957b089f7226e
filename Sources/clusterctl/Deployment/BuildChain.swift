import Compose
import Dockerfile
import Model
import Platform

/// The builds of a stack, and which of them use the image of another one in `FROM` or `COPY --from`.
struct BuildChain {
    private static let dockerfileBytes = 1 << 20

    /// The builds, each with the names of its services.
    let all: [(keys: [String], build: StackBuild)]
    /// For each build, the images that its Dockerfile, its contexts and its arguments may name, as nodes list them.
    private let mentions: [Set<String>]

    init(_ all: [(keys: [String], build: StackBuild)]) {
        self.all = all
        mentions = all.map(\.build).map { build in
            let path = build.dockerfilePath ?? build.context + "/Dockerfile"
            let text =
                build.dockerfileText.map { Array($0.utf8) } ?? (try? Files.read(path, limit: Self.dockerfileBytes))
            // The builder reports the mistakes of a Dockerfile.
            let words = (try? Dockerfile(text ?? []))?.possibleImages ?? []
            let images = build.contexts.values.compactMap { $0.after(bytes: StackBuild.imagePrefix).map(String.init) }
            return Set((words + images + build.arguments.values).map { PinnedImage($0).familiarName }).subtracting(
                build.names)
        }
    }

    /// A build as it is run. It does not pull if it uses the image of another one: that is in no registry, where a stranger may own
    /// its name.
    func prepared(_ given: StackBuild) throws -> StackBuild {
        try given.checkContexts()
        let built = Set(all.flatMap(\.build.names))
        var build = given
        if all.indices.contains(where: { all[$0].build == given && !mentions[$0].isDisjoint(with: built) }) {
            build.pulls = false
        }
        return build
    }

    /// The names of a build's image, and of all images that are built from it.
    func names(needing build: StackBuild) -> Set<String> {
        var (names, count) = (Set(build.names), 0)
        while count < names.count {
            count = names.count
            for index in all.indices where !mentions[index].isDisjoint(with: names) {
                names.formUnion(all[index].build.names)
            }
        }
        return names
    }
}
