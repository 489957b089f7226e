import APIClient
package import Model
import Planning
import Platform
import Stacks
package import Store

/// The labels of a service for automatic updates of its image.
struct ImageUpdatePolicy {
    /// The values of `martlet.image.update`, from the smallest step to the largest.
    private static let modes = ["digest", "patch", "minor"]

    /// The largest step to another tag; nil if only the digest of the same tag may change.
    private(set) var step: ImageVersion.Step?
    private(set) var restoresData: Bool
    private var windows: [JobSchedule] = []

    /// Nil for a service without `martlet.image.update`.
    init?(_ spec: ServiceSpec) throws(Refusal) {
        guard let labels = spec.labels, let mode = labels[Label.imageUpdate.name] else { return nil }
        guard let rank = Self.modes.firstIndex(of: mode) else {
            throw Self.refusal(
                Label.imageUpdate.name, "it must be digest, patch or minor. A major version is never automatic")
        }
        step = ImageVersion.Step(rawValue: rank - 1)
        guard ["images", "data"].contains(labels[Label.imageRollback.name] ?? "images") else {
            throw Self.refusal(Label.imageRollback.name, "it must be images or data")
        }
        restoresData = labels[Label.imageRollback.name] == "data"
        let zone: TimeZoneRules
        do { zone = try .named(labels[Label.imageTimeZone.name] ?? "UTC") } catch {
            throw Self.refusal(Label.imageTimeZone.name, "\(error)")
        }
        guard let window = labels[Label.imageWindow.name] else { return }
        do { windows = [try JobSchedule(window, in: zone)] } catch {
            throw Self.refusal(Label.imageWindow.name, "\(error). For example, '* 2-4 * * *' is from 2:00 to 4:59")
        }
    }

    /// The most careful policy among services that are updated together; nil if none has one.
    init?(of services: [Service]) {
        let all = services.compactMap { try? ImageUpdatePolicy($0.spec) }
        guard !all.isEmpty else { return nil }
        step = all.contains { $0.step == nil } ? nil : all.compactMap(\.step).min()
        restoresData = all.allSatisfy(\.restoresData)
        windows = all.flatMap(\.windows)
    }

    /// Refuses wrong labels, and a service whose data a new major version could reach.
    static func check(_ spec: ServiceSpec) throws(Refusal) {
        guard try ImageUpdatePolicy(spec) != nil else { return }
        guard spec.stack != nil else {
            throw refusal(Label.imageUpdate.name, "an update is a release, so the service must belong to a stack")
        }
        let writes = spec.taskTemplate.containerSpec?.mounts?.contains { $0.type != .tmpfs && $0.readOnly != true }
        if writes == true, !ImageVersion.fixesMajorVersion(spec.pinnedImage) {
            throw refusal(Label.imageUpdate.name, needsVersion(spec.pinnedImage))
        }
    }

    static func needsVersion(_ image: PinnedImage) -> String {
        "the service has data, and the tag '\(image.tag.prefix(40))' may move to another major version. Use a tag that names the version"
    }

    /// Whether an update may begin in this minute.
    func isOpen(at now: Timestamp) -> Bool {
        windows.allSatisfy { $0.last(upTo: now).map { now - $0 < .seconds(60) } ?? false }
    }

    private static func refusal(_ label: String, _ reason: String) -> Refusal {
        Refusal(.invalid, "the label \(label): \(reason)")
    }
}

extension ServiceSpec {
    /// Services that share one of these keys are updated together.
    fileprivate var updateKeys: [String] {
        let group = labels?[Label.imageGroup.name].map { "\($0) \(ImageVersion(tag: pinnedImage.tag)?.numbers ?? [])" }
        return [pinnedImage.familiarName, group].compactMap(\.self)
    }
}

extension Snapshot {
    /// The services of a stack that are updated together with one of them: those with its image, and those of its group and version.
    func servicesUpdated(with service: Service) -> [Service] {
        guard let stack = service.spec.stack else { return [service] }
        let others = all(Service.self) { $0.spec.stack == stack && !$0.spec.isOneTimeCommand }
        var keys = Set(service.spec.updateKeys)
        while true {
            let members = others.filter { !keys.isDisjoint(with: $0.spec.updateKeys) }
            let reached = keys.union(members.flatMap(\.spec.updateKeys))
            guard reached != keys else { return members }
            keys = reached
        }
    }

    /// The findings that hold for the image which the service has now.
    package func newerImages(of service: Service) -> NewerImages? {
        get(NewerImages.self, service.id).flatMap { $0.image == service.spec.pinnedImage.description ? $0 : nil }
    }

    func appSettings(at now: Timestamp) -> AppSettings {
        get(AppSettings.self, AppSettings.onlyID) ?? AppSettings(at: now)
    }
}
