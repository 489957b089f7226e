import DockerAPI
import Images

/// Which repositories of a search are wanted: `is-official`, `is-automated` and `stars` (Engine API `GET /images/search`).
struct SearchFilter {
    private var isOfficial: Bool?
    private var isAutomated: Bool?
    private var stars = 0

    /// Nil for filters that cannot be read, or that there are not.
    init?(_ text: String?) {
        guard let filters = QueryFilters(text),
            filters.names(besides: ["is-official", "is-automated", "stars"]).isEmpty
        else { return nil }
        func flag(_ name: String) -> Bool? { filters[name]?.first.map { $0 == "true" || $0 == "1" } }
        isOfficial = flag("is-official")
        isAutomated = flag("is-automated")
        for text in filters["stars"] ?? [] {
            guard let number = Int(text) else { return nil }
            stars = max(stars, number)
        }
    }

    func matches(_ found: Registries.Found) -> Bool {
        (isOfficial ?? found.isOfficial ?? false) == (found.isOfficial ?? false)
            && (isAutomated ?? found.isAutomated ?? false) == (found.isAutomated ?? false)
            && (found.stars ?? 0) >= stars
    }
}
