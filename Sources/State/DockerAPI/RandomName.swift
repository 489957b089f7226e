internal import Platform

/// Names for containers and services that their users gave none: `calm_heron`.
public enum RandomName {
    private static let adjectives = [
        "able", "amber", "bold", "brave", "bright", "brisk", "calm", "clear", "clever", "crisp", "deft", "eager",
        "early",
        "fair", "fleet", "fond", "frank", "gentle", "glad", "golden", "grand", "hardy", "keen", "kind", "lively",
        "lucid",
        "mellow", "merry", "mild", "neat", "nimble", "noble", "patient", "plain", "proud", "quick", "quiet", "rapid",
        "ready", "silver", "sleek", "smart", "snug", "steady", "still", "stout", "sunny", "swift", "tidy", "true",
        "vivid",
        "warm", "wise", "witty",
    ]
    private static let birds = [
        "avocet", "bittern", "bluetit", "bullfinch", "bunting", "buzzard", "chaffinch", "chough", "coot", "cormorant",
        "crane", "crossbill", "curlew", "dipper", "dunlin", "dunnock", "eider", "falcon", "fieldfare", "finch",
        "gannet",
        "godwit", "goldcrest", "goshawk", "grebe", "harrier", "heron", "hobby", "hoopoe", "ibis", "jackdaw", "jay",
        "kestrel", "kingfisher", "kite", "knot", "lapwing", "lark", "linnet", "magpie", "martin", "merlin", "nightjar",
        "nuthatch", "oriole", "osprey", "ouzel", "petrel", "pipit", "plover", "puffin", "quail", "raven", "redstart",
        "robin", "rook", "ruff", "shrike", "siskin", "skua", "snipe", "starling", "stork", "swallow", "teal", "tern",
        "thrush", "treecreeper", "wagtail", "warbler", "wheatear", "whimbrel", "wigeon", "wren",
    ]

    /// A name that is free.
    public static func make(isFree: (String) -> Bool) -> String {
        for attempt in 0..<64 {
            let pair = (adjectives.randomElement() ?? "") + "_" + (birds.randomElement() ?? "")
            let name = attempt < 8 ? pair : pair + "\(Int.random(in: 0..<1_000_000))"
            if isFree(name) { return name }
        }
        return Identifier.random()
    }
}
