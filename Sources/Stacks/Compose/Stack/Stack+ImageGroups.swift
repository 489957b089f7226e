import Model
import Platform

extension Stack {
    /// Labels the services whose different images have one variable in their tags, so that automatic updates keep them at one version.
    mutating func labelImageGroups(_ settings: Setting) {
        let variables = services.map { settings["services"]?[$0.key]?["image"]?.tagVariables ?? [] }
        var seen: Set<String> = []
        for variable in variables.joined() where seen.insert(variable).inserted {
            let members = services.indices.filter {
                variables[$0].contains(variable) && services[$0].spec.labels?[Label.imageGroup.name] == nil
            }
            guard members.contains(where: { services[$0].spec.labels?[Label.imageUpdate.name] != nil }),
                Set(members.map { services[$0].spec.taskTemplate.containerSpec?.image }).count > 1
            else { continue }
            for index in members { services[index].spec.labels?[Label.imageGroup.name] = variable }
        }
    }
}

extension Interpolation {
    private static let mostImageVariables = 8

    /// The variables that end up in the tag of an image, and not in its registry or repository.
    func tagVariables(of image: String) -> [String] {
        var names: [String] = []
        var recorder = Interpolation { name in
            names.append(name)
            return value(name)
        }
        _ = try? recorder.expand(image)
        return names.prefix(Self.mostImageVariables).filter { name in
            var marked = Interpolation { $0 == name ? "*" : value($0) }
            return PinnedImage((try? marked.expand(image)) ?? "").tag.contains(byte: "*")
        }
    }
}
